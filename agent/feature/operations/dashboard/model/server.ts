/** Joins what the Node objects and the mesh say about each machine. Pure. */

import { isWorkerDisabled } from '../../../../../api/object/capabilities.ts'
import { edgeLabel } from '../../../../../api/object/edge-node.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { siteOf, verdictOf } from '../../../../../api/object/site.ts'
import type { MeshNode } from './protocol.ts'
import { byName } from './site.ts'
import { holds } from './workload.ts'

export interface Server {
  /** Its name. */
  key: string
  /** Empty until its site is known. */
  site: string
  /** As in `skein health`, a server is cut off if its site has several servers and none is reachable. */
  state: 'up' | 'down' | 'cut-off' | 'notReady' | 'cordoned' | 'noWorker'
  role?: MeshNode['role'] | 'edge'
  version?: string
  address?: string
  node?: ApiObject
  /** A member that does not serve this dashboard. */
  isOtherMember: boolean
}

/** An item of `node-list`, which also has the edge nodes. */
export interface ListedMember {
  name: string
  state: string
  addresses: string[]
  version?: string
}

export const isUp = ({ state }: Server): boolean => state !== 'down' && state !== 'cut-off'

function stateOf(node: ApiObject | undefined, peer: MeshNode | undefined): Server['state'] {
  // The mesh knows long before the Node object says so.
  const isReachable = peer?.answers ?? (node && !verdictOf(node) && !holds(node, 'Ready', 'Unknown'))
  if (!isReachable) return 'down'
  if (node && isWorkerDisabled(node)) return 'noWorker'
  if (!node || !holds(node, 'Ready')) return 'notReady'
  return node.spec?.unschedulable ? 'cordoned' : 'up'
}

/** Sorted by name. A member without a Node object is included, so that it can be removed. */
export function serversOf(nodes: ApiObject[], peers: MeshNode[], members: ListedMember[]): Server[] {
  const names = new Set([...nodes.map(({ metadata }) => metadata), ...peers, ...members].map(({ name }) => name!))
  const servers = [...names].sort(byName).map((key): Server => {
    const node = nodes.find(({ metadata }) => metadata.name === key)
    const [peer, member] = [peers.find(({ name }) => name === key), members.find(({ name }) => name === key)]
    return {
      key,
      node,
      site: siteOf(node) ?? '',
      state: stateOf(node, peer),
      role: node?.metadata.labels?.[edgeLabel] ? 'edge' : peer?.role,
      version: peer?.version ?? member?.version,
      address: member?.addresses.join(', '),
      isOtherMember: member !== undefined && member.state !== 'this node',
    }
  })
  for (const [site, own] of Map.groupBy(servers, ({ site }) => site)) {
    if (site && own.length > 1 && !own.some(isUp)) for (const server of own) server.state = 'cut-off'
  }
  return servers
}
