import { X509Certificate } from 'node:crypto'
import {
  type ApiTunnel,
  apiAddressOf,
  extensionName,
  loadApiTunnel,
  type ProfileExtension,
} from '../../feature/network/connect/index.ts'
import type { EntryChoice } from '../../framework/command/cluster-connection.ts'
import type { Credentials } from './credentials.ts'
import type { SelectedContext } from './kubeconfig.ts'
import type { Environment } from './kubeconfig-files.ts'

/** Undefined unless the context is that of a `skein connect` profile, and still names the API's address inside the cluster. */
export async function profileTunnel(
  { cluster, userFile }: SelectedContext,
  { cert: certificate, key: keyPem }: Credentials,
  env: Environment,
  entry?: EntryChoice,
): Promise<ApiTunnel | undefined> {
  const extension = userFile.extension(extensionName) as ProfileExtension | undefined
  if (!extension || !certificate || !keyPem || cluster.text('proxy-url')) return undefined
  // A merged kubeconfig also has the users of other clusters.
  const isOwnUser = extension.fingerprint
    ? extension.fingerprint === new X509Certificate(certificate).fingerprint256
    : userFile.sections('users').length === 1
  // `skein connect up` records the address that it has replaced, so commands work after it has stopped.
  const replaced = cluster.extension(extensionName) as { server?: string } | undefined
  const api = apiAddressOf(replaced?.server ?? cluster.text('server'))
  if (!isOwnUser || !api) return undefined
  const { openApiTunnel } = await loadApiTunnel()
  return openApiTunnel({ path: userFile.file, certificate, keyPem, extension }, api, env, entry)
}
