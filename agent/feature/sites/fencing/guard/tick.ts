/** What the guard decides at each tick. Pure; all times are milliseconds since the host booted. */
import {
  freezeAfterMs,
  grantedLeaseMs,
  grantedWatchdogMs,
  probeAfterMs,
  resetHostAfterMs,
  stayArmedMs,
  suspectAfterMs,
  watchdogMs,
} from '../../../../control/object/failover-timing.ts'
import type { Order } from '../protocol/confirmation.ts'
import { type Lease, mayRun, withAnswer, withConfirmation, withGrant } from '../protocol/lease.ts'
import { isExternal } from '../protocol/records.ts'

/** It is part of the report, so the next guard continues from it. */
export interface GuardState {
  lease: Lease
  /** The freezer files of the frozen pods. */
  frozen: string[]
  /** A promise: no exemption disarms the watchdog before this time. */
  armedUntilMs?: number
}

export interface TickFacts {
  /** Taken before the other facts, so the exemption held at this time or later. */
  atMs: number
  order: Order | undefined
  isExempt: boolean
  /** The hosts that have replied to the last probe, and when it was sent. */
  replies: { host: string; askedMs: number }[]
  /** See `Contacts.answeredMs`. */
  grants?: Lease['answeredMs'] | undefined
  /** The guard got SIGTERM, and its pods have exited or had their time. */
  isLeaving: boolean
  /** Taken after the other facts. */
  nowMs: number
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

export function tick(
  before: GuardState,
  { atMs, order, isExempt, replies, grants = {}, isLeaving, nowMs }: TickFacts,
): Tick {
  const guarded = (order?.pods ?? []).map(({ freezer }) => freezer)
  let lease = order ? withConfirmation(before.lease, isExempt ? atMs : order.confirmedMs) : before.lease
  const usesGrants = order?.usesGrants === true
  const [leaseMs, resetMs] = usesGrants ? [grantedLeaseMs, grantedWatchdogMs] : [freezeAfterMs, watchdogMs]
  if (usesGrants) for (const [host, askedMs] of Object.entries(grants)) lease = withGrant(lease, host, askedMs, nowMs)
  else for (const { host, askedMs } of replies) lease = withAnswer(lease, host, askedMs)
  const lasts = (forMs: number): boolean => mayRun(lease, order?.hosts, nowMs + forMs, leaseMs)
  const stopped = isLeaving || !lasts(0) ? guarded : []
  const frozen = order?.isFinal ? [] : stopped
  const isIdle = isLeaving || guarded.length === 0
  const promisedMs = isExempt ? (before.armedUntilMs ?? 0) : atMs + stayArmedMs
  // A guard that runs only for its peers is disarmed, and may hang before it sees its first pod.
  const armedUntilMs = isIdle && order?.peers ? 0 : promisedMs
  // A hardware watchdog's timeout counts twice. Without the rest of the lease, the agent would have no time to replace a guard.
  const spareMs = [12_000, 8000, 4000].find((forMs) => stopped.length > 0 || lasts(forMs)) ?? 0
  const checkedMs = (isIdle ? order?.idleMs : undefined) ?? lease.confirmedMs
  const resetsHost = usesGrants && order.pods.some(isExternal)
  const armedMs = isIdle || atMs >= armedUntilMs ? undefined : resetMs + spareMs
  // A shutdown can hang with the volumes mounted, so the guard leaves the watchdog armed.
  const leavingMs = lasts(0) ? resetHostAfterMs : resetMs
  return {
    state: { lease, frozen, armedUntilMs },
    guarded,
    kill: order?.isFinal ? stopped : [],
    thaw: before.frozen.filter((freezer) => !frozen.includes(freezer)),
    probes: !usesGrants && order?.hosts !== undefined && atMs - lease.confirmedMs >= probeAfterMs && lasts(0),
    // Each grant delays this server's fence, but none can thaw its pods.
    challenges: stopped.length === 0,
    isQuiet: order?.peers?.mayBeQuiet === true && usesGrants && nowMs - checkedMs < suspectAfterMs,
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
