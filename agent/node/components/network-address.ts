import { type ComponentSources, networkOptions } from '../../cluster/component-options.ts'
import type { Started } from '../../framework/feature.ts'
import { familyOfText } from '../../network/address/address.ts'
import { OverlayAddress } from '../../network/overlay-address.ts'
import { type AgentPorts, findAgentPorts } from '../../network/ownership/agent-ports.ts'

interface Gives {
  overlayAddress: OverlayAddress
  ownPorts: AgentPorts
  apiEndpoint: { host: string; port: number }
  /** Always IPv4, because each edge node's connections are passed on from a loopback address of its own. */
  edgeApiEndpoint: { host: string; port: number }
}

/** Sets up this node's overlay address and the ports of the API and DNS. The API needs no more of the network. */
export async function start(node: ComponentSources): Promise<Started<Gives>> {
  const overlayAddress = new OverlayAddress(networkOptions(node))
  if (node.options.disablesWorker) {
    const ownPorts = await findAgentPorts('127.0.0.1')
    const apiEndpoint = { host: '127.0.0.1', port: ownPorts.api }
    return { gives: { overlayAddress, ownPorts, apiEndpoint, edgeApiEndpoint: apiEndpoint } }
  }
  // The network tries again, and reports the error.
  const host = await overlayAddress.assign().then(
    () => node.addresses.node,
    () => '127.0.0.1',
  )
  const ports = await findAgentPorts(host)
  const apiEndpoint = { host: node.addresses.node, port: ports.api }
  const edgeApiEndpoint =
    host === apiEndpoint.host && familyOfText(host) === 'IPv4' ? apiEndpoint : { ...apiEndpoint, host: '127.0.0.1' }
  return { gives: { overlayAddress, ownPorts: ports, apiEndpoint, edgeApiEndpoint } }
}
