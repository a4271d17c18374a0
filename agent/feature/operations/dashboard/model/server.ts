/** Joins what the Node objects and the mesh say about each machine. Pure. */

import { isWorkerDisabled } from '../../../../../api/object/capabilities.ts'
import { edgeLabel } from '../../../../../api/object/edge-node.ts'
import type { ServerState, ServerStatus } from '../../../../../api/object/health/server-state.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import type { MeshNode } from './protocol.ts'
import { byName } from './site.ts'
import { holds } from './workload.ts'

export interface Server {
  /** Its name. */
  key: string
  /** Empty until its site is known. */
  site: string
  /** The state in `status`. A server that is up shows the condition of its Node. */
  state: ServerState | 'notReady' | 'cordoned' | 'noWorker'
  /** Absent for a user who may not call `node-list`. */
  status?: ServerStatus
  role?: MeshNode['role'] | 'edge'
  version?: string
  address?: string
  node?: ApiObject
  /** A member that does not serve this dashboard. */
  isOtherMember: boolean
  /** Whether to offer its replacement. The servers of a cut-off site still reach each other. */
  mayBeGone: boolean
}

/** An item of `node-list`, which also has the edge nodes. */
export interface ListedMember {
  name: string
  state: string
  status?: ServerStatus
  addresses: string[]
  version?: string
}

function stateOf(node: ApiObject | undefined, status: ServerStatus | undefined): Server['state'] {
  if (status && status.state !== 'up') return status.state
  if (node && isWorkerDisabled(node)) return 'noWorker'
  if (!node || !holds(node, 'Ready')) return 'notReady'
  return node.spec?.unschedulable ? 'cordoned' : 'up'
}

export const isUp = ({ state }: Server): boolean => ['up', 'cordoned', 'noWorker'].includes(state)

/** Sorted by name. A member without a Node object is included, so that it can be removed. */
export function serversOf(nodes: ApiObject[], peers: MeshNode[], members: ListedMember[]): Server[] {
  const names = new Set([...nodes.map(({ metadata }) => metadata), ...peers, ...members].map(({ name }) => name!))
  return [...names].sort(byName).map((key): Server => {
    const node = nodes.find(({ metadata }) => metadata.name === key)
    const [peer, member] = [peers.find(({ name }) => name === key), members.find(({ name }) => name === key)]
    const state = stateOf(node, member?.status)
    return {
      key,
      node,
      site: siteOf(node) ?? '',
      state,
      status: member?.status,
      role: node?.metadata.labels?.[edgeLabel] ? 'edge' : peer?.role,
      version: peer?.version ?? member?.version,
      address: member?.addresses.join(', '),
      isOtherMember: member !== undefined && member.state !== 'this node',
      mayBeGone: state === 'dead' || state === 'lost' || (state === 'cut-off' && member?.state === 'away'),
    }
  })
}
