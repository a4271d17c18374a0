import { type ComponentSources, networkOptions } from '../../cluster/component-options.ts'
import type { Started } from '../../framework/feature.ts'
import { prepareNetwork } from '../../network/network.ts'
import type { AgentPorts } from '../../network/ownership/agent-ports.ts'

/** Sets up this node's overlay address and the ports of the API and DNS. The API needs no more of the network. */
export async function start(
  node: ComponentSources,
): Promise<Started<{ ownPorts: AgentPorts; apiEndpoint: { host: string; port: number } }>> {
  const ports = await prepareNetwork(networkOptions(node))
  return { gives: { ownPorts: ports, apiEndpoint: { host: node.addresses.node, port: ports.api } } }
}
