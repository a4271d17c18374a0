import type { grantAfter } from '../../../pair/arbiter.ts'
import { type claimablePairing, isVoter } from '../../configuration.ts'
import type { Persist } from '../../effects.ts'
import type { Message } from '../../message.ts'
import type { Raft } from '../../raft.ts'
import type { Timing } from './timing.ts'

/** The algorithm broken on purpose, from outside: the simulator must notice. */
export interface Mutation {
  name: string
  /** Tried first, which saves the search. If the simulation changes and this seed no longer fails, the other seeds are tried. */
  noticedBySeed?: number
  /** Default `fixed`. */
  timing?: Timing
  /** Changes the core of every node as it starts. */
  patch?: (raft: Raft) => void
  /** Changes what reaches the disk. */
  persist?: (persist: Persist) => Persist
  /** Changes a message as it leaves. */
  message?: (message: Message, raft: Raft) => Message | undefined
  sendsBeforePersist?: boolean
  /** What a killed process had written is believed before it is synced. */
  startsUnsynced?: boolean
  /** Pods end as soon as the node's own state lacks them. */
  endsPodsUnasked?: boolean
  /** A node that lost its log takes the state of any peer and votes at once. */
  skipsReadmission?: boolean
  /** These replace the rules of the witness, and of the node that asks it. */
  grantAfter?: typeof grantAfter
  claimable?: typeof claimablePairing
}

export const mutations: Mutation[] = [
  {
    name: 'term and vote are not written to disk',
    noticedBySeed: 53,
    persist: (persist) => ({ ...persist, hardState: undefined }),
  },
  { name: 'messages leave before what they promise is durable', noticedBySeed: 4, sendsBeforePersist: true },
  { name: 'what a killed process left is not synced at the start', noticedBySeed: 112, startsUnsynced: true },
  {
    name: 'a node ends pods that its own state lacks, without asking a majority',
    noticedBySeed: 1,
    endsPodsUnasked: true,
  },
  { name: 'a voter that lost its log votes at once', noticedBySeed: 18, skipsReadmission: true },
  {
    name: 'the leader counts its own copy before it is durable',
    noticedBySeed: 17,
    patch: ({ parts: { state } }) => {
      Object.defineProperty(state.log, 'stable', { get: () => state.log.lastIndex })
    },
  },
  {
    name: 'entries of an older term are committed by counting',
    noticedBySeed: 5,
    patch: ({ parts }) => {
      parts.replication.mayCommit = () => true
    },
  },
  {
    name: 'votes go to candidates with an older log',
    noticedBySeed: 3,
    patch: ({ parts }) => {
      parts.state.log.isUpToDate = () => true
    },
  },
  {
    name: 'a second vote is given in the same term',
    noticedBySeed: 57,
    patch: ({ parts }) => {
      parts.election.mayVoteFor = () => true
    },
  },
  {
    name: 'entries are accepted without the one before them',
    noticedBySeed: 1,
    patch: ({ parts: { state } }) => {
      state.log.matches = ({ index }) => index <= state.log.lastIndex
    },
  },
  {
    name: 'every append cuts the log behind it, conflict or not',
    noticedBySeed: 1,
    patch: ({ parts: { state, follower } }) => {
      const accept = follower.accept.bind(follower)
      follower.accept = (entries) => {
        const last = entries.at(-1)?.index ?? state.log.lastIndex
        if (last < state.log.lastIndex && last > state.log.base.index) {
          state.log.truncateFrom(last + 1)
          state.membership.truncateFrom(last + 1)
          state.commit = Math.min(state.commit, last)
        }
        accept(entries)
      }
    },
  },
  {
    name: 'entries of the leader are written without saying what peers gave before them',
    noticedBySeed: 187,
    persist: (persist) => (persist.entries.length > 0 ? { ...persist, snapshot: undefined } : persist),
  },
  {
    name: 'heartbeats carry a commit index beyond what the follower is known to have',
    noticedBySeed: 1,
    message: (message, raft) => (message.type === 'heartbeat' ? { ...message, commit: raft.status.commit } : undefined),
  },
  {
    name: 'reads are served without asking a majority',
    noticedBySeed: 80,
    patch: ({ parts }) => {
      parts.reads.isConfirmed = () => true
    },
  },
  {
    name: 'reads are served before an entry of the own term is committed',
    noticedBySeed: 1,
    patch: ({ parts: { reads } }) => {
      const startLeading = reads.startLeading.bind(reads)
      reads.startLeading = () => {
        startLeading()
        reads.onCommit()
      }
    },
  },
  {
    name: 'the old majority is not asked during a change of voters',
    noticedBySeed: 3,
    patch: ({ parts: { state } }) => {
      const { membership } = state
      Object.defineProperty(membership, 'current', {
        get: () => ({ ...membership.at(Number.POSITIVE_INFINITY), outgoing: [] }),
      })
    },
  },
  {
    name: 'a change of voters begins before the last one is finished',
    noticedBySeed: 428,
    patch: ({ parts: { changes } }) => {
      Object.defineProperty(changes, 'isPending', { get: () => false })
    },
  },
  {
    name: 'on slow heartbeats, reads are served without asking a majority',
    noticedBySeed: 63,
    timing: 'slow',
    patch: ({ parts }) => {
      parts.reads.isConfirmed = () => true
    },
  },
  {
    name: 'voters never probe a silent leader',
    noticedBySeed: 9,
    timing: 'slow',
    patch: ({ parts }) => {
      parts.suspicion.probe = () => {}
    },
  },
  {
    name: 'the witness grants a pairing to both voters',
    noticedBySeed: 1_000_003,
    grantAfter: (_last, wanted) => wanted,
  },
  {
    name: 'a grant is used for a later pairing',
    noticedBySeed: 1_000_876,
    patch: (raft) => {
      raft.takeOver = (granted) => raft.parts.changes.takeOver(raft.status.configuration.pairing ?? granted)
    },
  },
  {
    name: 'a voter takes over although a quorum can do without it',
    noticedBySeed: 1_000_005,
    claimable: (configuration, id) => (isVoter(configuration, id) ? configuration.pairing : undefined),
    patch: (raft) => {
      const { state, changes } = raft.parts
      raft.takeOver = (granted) => {
        const { current, index } = state.membership
        if (current.pairing?.id !== granted.id) return false
        const learners = state.peers
        state.membership.learn(index, { voters: [state.id], outgoing: [], learners, pairing: granted })
        return changes.takeOver(granted)
      }
    },
  },
  {
    name: 'the entry of a takeover keeps the old term',
    noticedBySeed: 1_000_005,
    patch: (raft) => {
      const { state, election, changes } = raft.parts
      const becomeFollower = election.becomeFollower.bind(election)
      raft.takeOver = (granted) => {
        election.becomeFollower = () => becomeFollower(state.term, null)
        const isDone = changes.takeOver(granted)
        election.becomeFollower = becomeFollower
        return isDone
      }
    },
  },
]
