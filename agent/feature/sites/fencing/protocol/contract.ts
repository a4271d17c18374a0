/** What each fencing protocol must define. mode.ts chooses the protocol. */
import type { OwnSiteLog } from '../../../../framework/state/site-logs.ts'
import type { Silence } from '../../failover/index.ts'
import type { Lease, Responses } from './lease.ts'
import type { GuardRecord } from './records.ts'

/** The lease that a guard keeps, and the proof with which the other servers show that this lease has ended. */
export interface Mode {
  name: 'switching' | 'grants'

  leaseMs: number
  extendLease(lease: Lease, responses: Responses): Lease
  /** Whether the guard asks the other hosts by ARP, this long after the last confirmation. */
  probes(unconfirmedMs: number): boolean
  /** Whether a guard in a large site may be quiet, this long after its agent last reached the site log. */
  mayBeQuiet(uncheckedMs: number): boolean
  /** The time for a reset by the watchdog at the end of a lease. */
  watchdogMs: number
  acceptsWatchdog(timeoutSeconds: number, wantedSeconds: number): boolean
  /** Whether the guard lets the watchdog reset an isolated host that has external volumes. */
  resetsHost: boolean
  /** The wait that the guard asks its agent to publish, if its fastest watchdog needs `resetMs`. */
  waitToPublish(resetMs: number | undefined): number | undefined

  /** The latest period in which this server certainly did not extend the other server's lease. */
  silenceOf(evidence: Evidence): Silence | undefined
  /** When the silent server was last heard. Undefined if it is too early to begin a fence. */
  suspectedSinceMs(silence: Silence, evidence: Evidence): number | undefined
  /** The latest time at which the other server can have been confirmed, when this server first sees its fence. */
  lastConfirmationMs(evidence: Evidence): number
  /** The stages that this server can report. The wait began `waitedMs` ago, and the silence covers `provenMs` of it. */
  stagesAfter(provenMs: number, waitedMs: number, promise: GuardRecord): { leaseEnded: boolean; isComplete: boolean }

  /** The time from a server's death until its pod runs elsewhere, as `skein site check` predicts it. */
  recoveryMs(failover: Failover): number
}

interface Failover extends Pick<GuardRecord, 'waitMs'> {
  /** The time for the neighbours' verdict and the start of a container. */
  verdictMs: number
  hasOnlyMirrors: boolean
  /** The site is a pair whose third vote is not the router. */
  isPromptPair: boolean
}

export type SilenceOf = (node: string) => Silence | undefined

/** What this server knows while its guard may be granting. */
export interface GrantEvidence {
  /** The latest period in which the guard certainly granted that node nothing. */
  silenceOf: SilenceOf
  /** See `Contacts.quietMs`. */
  quietMs?: number | undefined
}

/** What the server `self` knows about the server `node`. */
export interface Evidence {
  self: string
  node: string
  own: OwnSiteLog
  arpSilenceOf: SilenceOf
  /** Undefined if this server's guard grants nothing. */
  grants: GrantEvidence | undefined
  nowMs: number
}
