/** ARP replies extend the lease, and silence to ARP proves its end. This assumes that only a running host replies. Pure. */
import * as timing from '../../../../control/object/failover-timing.ts'
import type { Mode } from './contract.ts'
import { withAnswer } from './lease.ts'

/** The mode of a server until all its peers grant, and so also while the guards' port is blocked. */
export const switching: Mode = {
  name: 'switching',

  leaseMs: timing.freezeAfterMs,
  extendLease(lease, { replies }) {
    for (const { host, askedMs } of replies) lease = withAnswer(lease, host, askedMs, askedMs, switching.leaseMs)
    return lease
  },
  probes: (unconfirmedMs) => unconfirmedMs >= timing.probeAfterMs,
  mayBeQuiet: () => false,
  watchdogMs: timing.watchdogMs,
  // The other servers wait for a fixed time, so a slower device would reset the host too late.
  acceptsWatchdog: (timeoutSeconds, wantedSeconds) => timeoutSeconds <= wantedSeconds,
  resetsHost: false,
  waitToPublish: () => undefined,

  // A guard relies on grants before its record says so, so a fence needs both silences.
  silenceOf({ node, arpSilenceOf, grants }) {
    const unanswered = arpSilenceOf(node)
    const ungranted = grants?.silenceOf(node)
    if (!unanswered || !ungranted) return undefined
    return { fromMs: Math.max(unanswered.fromMs, ungranted.fromMs), toMs: Math.min(unanswered.toMs, ungranted.toMs) }
  },
  suspectedSinceMs: ({ fromMs }) => fromMs,
  lastConfirmationMs: ({ nowMs }) => nowMs,
  stagesAfter: (provenMs, waitedMs) => ({
    leaseEnded: false,
    isComplete: waitedMs >= timing.fencedAfterMs && provenMs >= timing.provenSilenceMs,
  }),

  recoveryMs: ({ verdictMs }) => verdictMs + timing.fencedAfterMs,
}
