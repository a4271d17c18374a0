/** Decides when an agent hangs. Pure. */
import { agentHangsAfterMs, guardTickMs } from '../../../../control/object/failover-timing.ts'

export interface AgentSample {
  atMs: number
  /** Changes with each heartbeat. */
  beat: number
  /** How often its main thread has had to read a page from disk. */
  majorFaults: number
}

export interface Stall extends AgentSample {
  stalledMs: number
}

/** A restart makes paging worse, so an agent that is paging gets this many times as long. */
const pagingFactor = 4

/** Only time in which the guard itself ran counts, so a paused or starved host does not look like a hung agent. */
export function nextStall(before: Stall | undefined, sample: AgentSample): Stall {
  if (before?.beat !== sample.beat) return { ...sample, stalledMs: 0 }
  const passedMs = sample.atMs - before.atMs
  const countedMs = passedMs > 2 * guardTickMs ? 0 : passedMs
  const isPaging = sample.majorFaults !== before.majorFaults
  return { ...sample, stalledMs: before.stalledMs + countedMs / (isPaging ? pagingFactor : 1) }
}

export const isHung = ({ stalledMs }: Stall): boolean => stalledMs >= agentHangsAfterMs
