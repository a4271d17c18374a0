/** Decides how a member opens its log. `open-member-log.ts` reads the disk and performs the steps. */

/** What the node's directory holds of the log, and of the state that is built from the log. */
export interface OnDisk {
  /** The Raft log exists, so the node remembers its votes and what it acknowledged. */
  hasLog: boolean
  /** There is neither a Raft log nor an operation. */
  isNew: boolean
  /** False if an interrupted fetch has left holes in the operations. */
  isWhole: boolean
  /** The number of operations, including those that only the Raft log has. */
  length: number
  /** The number of operations in the state. It exceeds `length` if the state was copied before its operations. */
  applied: number
  /** `none`: the log or the first fetch provides the state. `lost`: a state existed, and the log cannot rebuild it. */
  state: 'here' | 'none' | 'lost'
  /** The log names no other member. This is only known if the state is lost. */
  isAlone: boolean
}

/** What this start knows apart from the disk, and what it has done so far. */
export interface Start {
  /** This node created the cluster. */
  isFounder: boolean
  /** The founder began its log at an earlier start. */
  hadLog: boolean
  /** The Raft log named no members when this start began. */
  lackedVoters: boolean
  /** The log index at which the leader readmitted this node. */
  readmittedAt?: number
  hasFetched?: boolean
  hasAsked?: boolean
}

export type Step =
  | { type: 'open'; isOnlyVoter: boolean }
  | { type: 'readmit' }
  | { type: 'fetch' }
  | { type: 'askForVoters'; attempts: number }
  | { type: 'fail'; lost: 'log' | 'state' }

/** The peers may still be connecting, if all nodes start at once. */
const attemptsWithoutVoters = 10
/** The peers may be slightly behind the operations that were fetched. */
const attemptsAfterFetch = 3

/** The steps come in the order readmit, fetch, ask for voters, open. Most starts need only the last step. */
export function nextStep(found: OnDisk, start: Start): Step {
  // A founder that has operations but no Raft log is readmitted like any other node, because others may have joined.
  const isFounding = start.isFounder && found.isNew
  if (!found.hasLog && start.readmittedAt === undefined) {
    if (!isFounding) return { type: 'readmit' }
    if (start.hadLog || found.applied > 0) return { type: 'fail', lost: 'log' }
  }
  if (found.state === 'lost') return found.isAlone ? { type: 'fail', lost: 'state' } : { type: 'fetch' }
  if (lacksOperations(found, start)) return { type: 'fetch' }
  if (!start.hasAsked) {
    if (start.lackedVoters) return { type: 'askForVoters', attempts: attemptsWithoutVoters }
    if (start.hasFetched) return { type: 'askForVoters', attempts: attemptsAfterFetch }
  }
  return { type: 'open', isOnlyVoter: isFounding }
}

function lacksOperations(found: OnDisk, { isFounder, readmittedAt = 0 }: Start): boolean {
  // The Raft log is only created after this point, so an interrupted start is readmitted again.
  if (found.length < readmittedAt) return true
  if (found.isNew) return !isFounder
  return !found.isWhole || found.length < found.applied
}
