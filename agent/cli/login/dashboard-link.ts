import { selectContext } from '../remote/kubeconfig.ts'
import { type Environment, kubeconfigFiles } from '../remote/kubeconfig-files.ts'
import { loginFileOf } from '../remote/login-entry.ts'
import { movePort } from './registration.ts'
import { askTunnel, controlRequests, portOfServer, startTunnel } from './tunnel-client.ts'

/** A sign-in link from the login's tunnel. Undefined if the context is not a login. */
export async function dashboardLink(
  { kubeconfig, context }: { kubeconfig?: string; context?: string },
  env: Environment,
): Promise<string | undefined> {
  const files = kubeconfig === undefined ? kubeconfigFiles(env) : [kubeconfig]
  if (files.length === 0) return undefined
  const { user, cluster } = selectContext(files, context)
  const file = loginFileOf(user)
  if (file === undefined) return undefined
  const wanted = portOfServer(cluster.text('server'))
  const { link, port } = await askTunnel(file, wanted, controlRequests.dashboard, (at) => startTunnel(file, at, env))
  if (port !== wanted) await movePort(file, port, files)
  return link
}
