import { part } from '../../framework/feature.ts'
import { prepareNetwork } from '../../network/network.ts'
import { networkOptions, type PartSources } from '../part-options.ts'

/** This node's address in the mesh, and where API and DNS listen there: before the API, which waits for nothing else of the network. */
export const networkAddress = part({
  async start(node: PartSources) {
    const ports = await prepareNetwork(networkOptions(node))
    return { gives: { ownPorts: ports, apiEndpoint: { host: node.addresses.node, port: ports.api } } }
  },
})
