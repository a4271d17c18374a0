import type { FamilyPods } from './ip-families.ts'
import type { Server } from './server.ts'

/** The command prefix that enters the network namespace of a server's pod. */
export async function insidePod(pods: FamilyPods, server: Server): Promise<string[]> {
  const device = /dev (\S+)/.exec(await server.host.output(['ip', 'route', 'get', pods.address(server, 'IPv4')]))![1]!
  const namespace = /link-netns (\S+)/.exec(await server.host.output(['ip', 'link', 'show', device]))![1]
  return ['nsenter', `--net=/run/netns/${namespace}`]
}
