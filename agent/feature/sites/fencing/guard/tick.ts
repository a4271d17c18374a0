/** What the guard decides at each tick. Pure; all times are milliseconds since the host booted. */
import { resetHostAfterMs, stayArmedMs } from '../../../../control/object/failover-timing.ts'
import type { Order } from '../protocol/confirmation.ts'
import { type Lease, mayRun, type Responses, withConfirmation } from '../protocol/lease.ts'
import { modeOf } from '../protocol/mode.ts'
import { isExternal } from '../protocol/records.ts'

/** The state is part of the guard's report, so the next guard continues from it. */
export interface GuardState {
  lease: Lease
  /** The freezer files of the frozen pods. */
  frozen: string[]
  /** The guard promises that no exemption disarms the watchdog before this time. */
  armedUntilMs?: number
}

export interface TickFacts extends Responses {
  /** The time before the other facts were collected, so the exemption held at this time or later. */
  atMs: number
  order: Order | undefined
  isExempt: boolean
  /** The guard got SIGTERM, and its pods have exited or had their time. */
  isLeaving: boolean
}

export interface Tick {
  state: GuardState
  /** These three are freezer files. */
  guarded: string[]
  kill: string[]
  thaw: string[]
  probes: boolean
  challenges: boolean
  /** The agent is in touch with the site log, so the guard needs no majority of grants yet. */
  isQuiet: boolean
  /** Without another tick, the host must be reset within this time. Undefined disarms the watchdog. */
  resetWithinMs: number | undefined
  /** Whether the host must be reset after a long isolation. Once that is `due`, the guard no longer touches the watchdog. */
  reset: 'promised' | 'due' | undefined
  exits: boolean
}

export function tick(before: GuardState, facts: TickFacts): Tick {
  const { atMs, order, isExempt, isLeaving, nowMs } = facts
  const mode = modeOf(order)
  const pods = order?.pods ?? []
  const guarded = pods.map(({ freezer }) => freezer)
  const confirmed = order ? withConfirmation(before.lease, isExempt ? atMs : order.confirmedMs) : before.lease
  const lease = mode.extendLease(confirmed, facts)
  const lasts = (forMs: number): boolean => mayRun(lease, order?.hosts, nowMs + forMs, mode.leaseMs)
  const stopped = isLeaving || !lasts(0) ? guarded : []
  const frozen = order?.isFinal ? [] : stopped
  const isIdle = isLeaving || guarded.length === 0
  const promisedMs = isExempt ? (before.armedUntilMs ?? 0) : atMs + stayArmedMs
  // A guard that runs only for its peers is disarmed, and may hang before it sees its first pod.
  const armedUntilMs = isIdle && order?.peers ? 0 : promisedMs
  // A hardware watchdog's timeout counts twice. Without the rest of the lease, the agent would have no time to replace a guard.
  const spareMs = [12_000, 8000, 4000].find((forMs) => stopped.length > 0 || lasts(forMs)) ?? 0
  const checkedMs = (isIdle ? order?.idleMs : undefined) ?? lease.confirmedMs
  const resetsHost = mode.resetsHost && pods.some(isExternal)
  const armedMs = isIdle || atMs >= armedUntilMs ? undefined : mode.watchdogMs + spareMs
  // A shutdown can hang with the volumes mounted, so the guard leaves the watchdog armed.
  const leavingMs = lasts(0) ? resetHostAfterMs : mode.watchdogMs
  return {
    state: { lease, frozen, armedUntilMs },
    guarded,
    kill: order?.isFinal ? stopped : [],
    thaw: before.frozen.filter((freezer) => !frozen.includes(freezer)),
    probes: order?.hosts !== undefined && mode.probes(atMs - lease.confirmedMs) && lasts(0),
    // Each grant delays this server's fence, but none can thaw its pods.
    challenges: stopped.length === 0,
    isQuiet: order?.peers?.mayBeQuiet === true && mode.mayBeQuiet(nowMs - checkedMs),
    resetWithinMs: isLeaving && resetsHost && !isExempt ? leavingMs : armedMs,
    reset: resetsHost ? (lasts(-resetHostAfterMs) ? 'promised' : 'due') : undefined,
    exits: isLeaving || (isIdle && !order?.peers),
  }
}

/** Whether the only voter may give another server a vote. Withdraw the exemption first, and read the arguments afterwards. */
export function mayShareVote(order: Order | undefined, reported: GuardState | undefined, nowMs: number): boolean {
  // A guard reports a freeze before it freezes the pods and arms the watchdog.
  return !order?.pods.length || (nowMs < (reported?.armedUntilMs ?? 0) && reported?.frozen.length === 0)
}
