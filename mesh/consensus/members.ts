import type { NodeId } from '../raft/entry.ts'
import type { SitePlace } from '../route/voter-placement.ts'

/** How many nodes may vote, if the cluster has them: an odd number, since one more survives no more deaths. */
export const voterCounts = [1, 3, 5] as const
export type WantedVoters = (typeof voterCounts)[number]

/** A node of the cluster as the voters' choice needs it. */
export interface Member extends SitePlace {
  id: NodeId
  /** Cluster time. */
  joinedMs: number
  /** It has a public address. */
  isPublic?: boolean
}

/** The cluster's members as this node's state has them. */
export interface MemberSource {
  /** Empty: not known yet, and nothing is changed. */
  members(): readonly Member[]
  /** What an operator asked for; default 3. */
  wantedVoters?(): WantedVoters
  /** Calls at each change until the returned function is called. */
  onChange(changed: () => void): () => void
}
