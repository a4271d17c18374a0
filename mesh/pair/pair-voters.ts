import { arbiterPatienceMs } from '../clock/mesh-timing.ts'
import type { Configuration, ConfigurationTarget } from '../raft/configuration.ts'
import type { NodeId } from '../raft/entry.ts'
import type { Arbiter } from './arbiter.ts'

export interface PairFacts {
  configuration: Configuration
  /** The members that respond, have caught up and are not stopping. The first is the best choice for the only vote. */
  ready: readonly NodeId[]
  /** Whether the node is stopping, or is no member any more. */
  isLeaving(id: NodeId): boolean
  arbiter: Omit<Arbiter, 'claim'> | undefined
}

/** The voters of a log that has fewer than three usable members. The leader asks when no change is under way. */
export function pairVoters({
  configuration,
  ready,
  isLeaving,
  arbiter,
}: PairFacts): Omit<ConfigurationTarget, 'learners'> {
  const { voters, pairing } = configuration
  if (ready.length === 0) return { voters }
  if (pairing) {
    // A grant that was not used, as after a crash, would block the other server's takeover.
    const isUsable = arbiter?.name === pairing.arbiter && (arbiter.grant?.pairing ?? 0) < pairing.id
    if (isUsable && arbiter.silentForMs < arbiterPatienceMs && !voters.some(isLeaving)) return { voters }
  } else if (voters.length === 1 && ready.includes(voters[0]!) && ready.length > 1 && arbiter?.silentForMs === 0) {
    return { voters: [voters[0]!, ready.find((id) => id !== voters[0])!], arbiter: arbiter.name }
  }
  return { voters: ready.slice(0, 1) }
}
