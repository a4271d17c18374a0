import {
  type ApiTunnel,
  apiAddressOf,
  extensionName,
  loadApiTunnel,
  profileExtensionOf,
} from '../../feature/network/connect/index.ts'
import type { EntryChoice } from '../../framework/command/cluster-connection.ts'
import type { Credentials } from './credentials.ts'
import type { SelectedContext } from './kubeconfig.ts'
import type { Environment } from './kubeconfig-files.ts'

/** Undefined unless the context is that of a `skein connect` profile, and still names the API's address inside the cluster. */
export async function profileTunnel(
  { cluster, user, userFile }: SelectedContext,
  { cert: certificate, key: keyPem }: Credentials,
  env: Environment,
  entry?: EntryChoice,
): Promise<ApiTunnel | undefined> {
  if (!certificate || !keyPem || cluster.text('proxy-url')) return undefined
  const extension = profileExtensionOf(certificate, {
    ofFile: userFile.extension(extensionName),
    ofUser: user.extension(extensionName),
    isOnlyUser: userFile.sections('users').length === 1,
  })
  // `skein connect up` records the address that it has replaced, so commands work after it has stopped.
  const replaced = cluster.extension(extensionName) as { server?: string } | undefined
  const api = apiAddressOf(replaced?.server ?? cluster.text('server'))
  if (!extension || !api) return undefined
  const { openApiTunnel } = await loadApiTunnel()
  return openApiTunnel({ path: userFile.file, certificate, keyPem, extension }, api, env, entry)
}
