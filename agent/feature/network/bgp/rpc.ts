import { adminCall, type RequestOf } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'
import type { BgpPlan } from './model/plan.ts'
import type { Session } from './shared/sessions.ts'

export interface SessionList {
  sessions: (Session & { node: string })[]
  problems: BgpPlan['problems']
}

const texts = field.optional(field.array(field.string))
const toggle = field.optional(field.boolean)

/** Creates a BGPPeer, with a BGPAdvertisement, a BFDProfile and a Secret as needed. */
export const addPeerCall = adminCall('bgp-add', {
  name: field.string,
  address: field.string,
  asn: field.number,
  peerAsn: field.number,
  password: field.optional(field.string),
  bfd: toggle,
  gracefulRestart: toggle,
  multihop: toggle,
  dualStack: toggle,
  nodeLabels: field.optional(field.record(field.string)),
  pools: texts,
  communities: texts,
  podClients: texts,
  importRoutes: texts,
})
  .logs('name', 'address', 'nodeLabels', 'pools', 'communities', 'podClients', 'importRoutes')
  .returns<{ name: string; warning?: string }>()

export type NewPeer = RequestOf<typeof addPeerCall>

/** Answers from this node's copy of the cluster state, without contacting other nodes. */
export const listSessionsCall = adminCall('bgp-list', { isLocal: toggle }).reads().delegable().returns<SessionList>()

/** Deletes a BGPPeer and the objects that were created with it. */
export const removePeerCall = adminCall('bgp-remove', { name: field.string }).logs('name').returns<{ name: string }>()

/** Installs the CRDs. */
export const enableBgpCall = adminCall('bgp-enable').returns<Record<string, never>>()
