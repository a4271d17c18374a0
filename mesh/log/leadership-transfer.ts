import type { Leadership } from '../raft/effects.ts'
import type { RaftStatus } from '../raft/raft.ts'
import type { Refusal } from '../raft/refusal.ts'

/** The responding voter with the longest log, or undefined if there is no other voter. */
function bestSuccessor({ configuration, progress }: RaftStatus): string | undefined {
  const others = progress.filter(({ id, isActive }) => isActive && configuration.voters.includes(id))
  return others.toSorted((a, b) => b.match - a.match || (a.id < b.id ? -1 : 1))[0]?.id
}

const pollMs = 10

/** A log whose leadership can be given away. */
interface LedLog {
  readonly leadership: Leadership
  readonly status: RaftStatus
  transferLeadership(to: string): Refusal | undefined
}

/**
 * If this node leads, transfers leadership to another voter. Resolves when that voter leads, because this node's vote
 * may be needed until then. Gives up after an election timeout.
 */
export async function handOverLeadership(log: LedLog, isOver: () => boolean): Promise<void> {
  if (log.leadership.role !== 'leader') return
  const to = bestSuccessor(log.status)
  if (to === undefined || log.transferLeadership(to) !== undefined) return
  const isPending = () =>
    log.leadership.leader === null || (log.status.isTransferring && log.leadership.role === 'leader')
  while (isPending() && !isOver()) await new Promise((resolve) => setTimeout(resolve, pollMs))
}
