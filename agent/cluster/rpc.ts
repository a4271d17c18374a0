/** The admin calls about members, join tokens and cluster time. */

import type { ServerStatus } from '../../api/object/health/server-state.ts'
import type { Role } from '../../mesh/link/links.ts'
import { isEmpty } from '../framework/admin-call/policy.ts'
import { adminCall } from '../framework/admin-rpc.ts'
import { field } from '../framework/request-schema.ts'

/** A member as `skein node list` shows it. */
export interface NodeDetails {
  name: string
  site?: string
  voter?: boolean
  version?: string
  status?: ServerStatus
  siteStatus?: ServerStatus
}

export interface ListedNode extends NodeDetails {
  number: number
  key: string
  joined: string
  state: 'this node' | 'linked' | 'away'
  addresses: string[]
  role: Role
}

export type AwaitedNode = Omit<ListedNode, 'state'> & { state: 'awaited' }

export interface ListedToken {
  id: string
  expires: string
  uses: number
  maxUses: number
  /** Why no node can join with it; '' for a valid token. */
  fault: string
  /** The role of the nodes that join with it. */
  role: Role
  /** The site of the edge nodes that join with it, if it names one. */
  site?: string
}

export interface VotersView {
  wanted: number
  /** The number of nodes in the cluster, which limits the number of voters. */
  members: number
  /** The names of the current voters. */
  voters: string[]
}

/** Both in ISO 8601. */
export interface ClusterTimes {
  cluster: string
  /** The time that the machines' clocks agree on. */
  clocks: string
}

export interface NewToken {
  token: string
  /** Why servers on other networks may be unable to use it, or why it is risky. */
  warning?: string
}

/** The response is a secret. */
export const createTokenCall = adminCall('token-create', { ttlMs: field.number, uses: field.number })
  .delegableInDashboard()
  .returns<NewToken>()

export const createEdgeTokenCall: typeof createTokenCall = { ...createTokenCall, name: 'token-create-edge' }

/** Creates an edge token for one site. */
export const createSiteTokenCall = adminCall('token-create-edge-site', {
  ttlMs: field.number,
  uses: field.number,
  site: field.string,
})
  .delegableInDashboard()
  .logs('site')
  .returns<NewToken>()

export const listTokensCall = adminCall('token-list').reads().delegable().returns<ListedToken[]>()

/** People paste the token itself instead of its ID, and that token still works afterwards. */
export const isTokenId = (text: string): boolean => /^[0-9a-f]{0,64}$/.test(text)

export const revokeTokenCall = adminCall('token-revoke', { id: field.string })
  .delegable()
  .logsAs(({ id }) => (isTokenId(id) ? { id } : {}))
  .returns<ListedToken>()

export const listNodesCall = adminCall('node-list').reads().delegable().returns<ListedNode[]>()

/** The part of that response that comes from the Node objects and from health. It can take 2 s while a node is unreachable. */
export const nodeDetailsCall = adminCall('node-details').reads().delegable().returns<NodeDetails[]>()

/** The former members that a restored or recovered cluster awaits. */
export const listAwaitedCall = adminCall('node-list-awaited').reads().delegable().returns<AwaitedNode[]>()

/** The data that would be lost with the node, one phrase for each volume. `onlyMovable` leaves out what no drain moves. */
export const nodeDataCall = adminCall('node-data', {
  name: field.string,
  onlyMovable: field.optional(field.boolean),
})
  .reads()
  .delegable()
  .logs('name')
  .returns<string[]>()
/** What other nodes lose when this node is removed. */
export const removalWarningsCall = adminCall('node-removal-warnings', { name: field.string })
  .reads()
  .delegable()
  .logs('name')
  .returns<string[]>()
/** The parts of that response, from the features that know them. */
export const lockRemovalWarningsCall = { ...removalWarningsCall, name: 'lock-removal-warnings' }
export const backupRemovalWarningsCall = { ...removalWarningsCall, name: 'backup-removal-warnings' }
export const removeNodeCall = adminCall('node-remove', {
  name: field.string,
  force: field.optional(field.boolean),
})
  .logs('name')
  .returns<{ name: string; warnings?: string[] }>()

/** Also drains the node first, and deletes its Node object afterwards. Streams progress messages. */
export const drainAndRemoveCall = adminCall('node-drain-remove', {
  name: field.string,
  force: field.optional(field.boolean),
  timeoutMs: field.number,
})
  .delegable()
  .logs('name')
  .streams<string>()

/** With `wanted`, it first sets the desired number of voters. */
export const votersCall = adminCall('node-voters', { wanted: field.optional(field.number) })
  .reads(isEmpty)
  .returns<VotersView>()

export const showTimeCall = adminCall('time-show').reads().delegable().returns<ClusterTimes>()

/** Only the leader accepts it. In the response, `cluster` is the time before the correction. */
export const correctTimeCall = adminCall('time-correct').returns<ClusterTimes>()
