/** The cluster's full peers and their witnesses, by this node's copy of the state. */

import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { WitnessClient } from '../../../../mesh/pair/witness-client.ts'
import type { Witnesses } from '../../../../mesh/pair/witnesses.ts'
import { formatEndpoint } from '../../../../mesh/swarm/endpoint.ts'
import type { OpenCluster } from '../../../cluster/cluster.ts'
import { hostAddresses } from '../../../cluster/own-addresses.ts'
import { siteOfNode } from '../site-log/index.ts'
import type { Probe, ProbeRequest } from './peer-rpc.ts'

export interface Needs {
  mesh: Mesh
  witnesses: Witnesses
  cluster: OpenCluster
  localApi: LocalApi
  log: Logger
}

export interface Server {
  key: string
  name: string
  site: string | undefined
}

export function serversOf(node: Needs): Server[] {
  return node.cluster.membership.admitted.map(({ key, name }) => ({ key, name, site: siteOfNode(node, name) }))
}

/** Tests a witness from this node. */
export async function probe({ mesh }: Needs, { host, port, key: expected }: ProbeRequest): Promise<Probe> {
  try {
    const { key, address } = await new WitnessClient(formatEndpoint({ host, port }), expected).identify()
    if (/^(127\.|0\.|::1?$)/.test(address) || hostAddresses(mesh.isInside).includes(address))
      return { problem: 'it runs on this server, and would fail together with it' }
    return { key }
  } catch (error) {
    return { problem: (error as Error).message }
  }
}
