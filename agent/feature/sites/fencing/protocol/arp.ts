/** ARP replies extend the lease, and silence to ARP proves its end. This assumes that only a running host replies. Pure. */
import * as timing from '../../../../control/object/failover-timing.ts'
import type { Mode } from './contract.ts'
import { withAnswer } from './lease.ts'

export const arp: Mode = {
  name: 'arp',

  leaseMs: timing.freezeAfterMs,
  extendLease(lease, { replies }) {
    for (const { host, askedMs } of replies) lease = withAnswer(lease, host, askedMs, askedMs, arp.leaseMs)
    return lease
  },
  probes: (unconfirmedMs) => unconfirmedMs >= timing.probeAfterMs,
  mayBeQuiet: () => false,
  watchdogMs: timing.watchdogMs,
  // The other servers wait for a fixed time, so a slower device would reset the host too late.
  acceptsWatchdog: (timeoutSeconds, wantedSeconds) => timeoutSeconds <= wantedSeconds,
  // After a rollback, the guard of release 0.4.0 kills this guard and feeds only the first device.
  armsEveryWatchdog: false,
  resetsHost: false,
  waitToPublish: () => undefined,

  silenceOf: ({ node, arpSilenceOf }) => arpSilenceOf(node),
  suspectedSinceMs: ({ fromMs }) => fromMs,
  lastConfirmationMs: ({ nowMs }) => nowMs,
  stagesAfter: (provenMs, waitedMs) => ({
    leaseEnded: false,
    isComplete: waitedMs >= timing.fencedAfterMs && provenMs >= timing.provenSilenceMs,
  }),

  recoveryMs: ({ verdictMs }) => verdictMs + timing.fencedAfterMs,
}

/** A guard relies on grants before its record says so. While guards grant, a fence by ARP therefore needs both silences. */
export const switching: Mode = {
  ...arp,
  name: 'switching',
  silenceOf(evidence) {
    const unanswered = arp.silenceOf(evidence)
    const ungranted = evidence.grants?.silenceOf(evidence.node)
    if (!unanswered || !ungranted) return undefined
    return { fromMs: Math.max(unanswered.fromMs, ungranted.fromMs), toMs: Math.min(unanswered.toMs, ungranted.toMs) }
  },
}
