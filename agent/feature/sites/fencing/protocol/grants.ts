/** Grants from the other guards extend the lease, and a guard that has granted nothing proves its end. Pure. */
import * as timing from '../../../../control/object/failover-timing.ts'
import type { Mode } from './contract.ts'
import { withAnswer } from './lease.ts'
import { isSoleVoter } from './records.ts'

/** A slower device would delay every failover by minutes. */
const maxWatchdogSeconds = 30

export const grants: Mode = {
  name: 'grants',

  leaseMs: timing.grantedLeaseMs,
  extendLease(lease, { grants: granted = {}, nowMs }) {
    // A grant is judged at its arrival, because the host may have reported this server while the challenge was under way.
    for (const [host, askedMs] of Object.entries(granted))
      lease = withAnswer(lease, host, askedMs, nowMs, grants.leaseMs)
    return lease
  },
  probes: () => false,
  mayBeQuiet: (uncheckedMs) => uncheckedMs < timing.suspectAfterMs,
  watchdogMs: timing.grantedWatchdogMs,
  // The published wait allows for a device that is slower than wanted.
  acceptsWatchdog: (timeoutSeconds) => timeoutSeconds <= maxWatchdogSeconds,
  resetsHost: true,
  waitToPublish: timing.fenceWaitMs,

  silenceOf: (evidence) => evidence.grants?.silenceOf(evidence.node),
  suspectedSinceMs({ fromMs, toMs }, { node, own, nowMs, grants: evidence }) {
    const heardMs = Math.max(fromMs, own.heardAtMs?.(node) ?? nowMs)
    // Working peers have no reason to challenge a quiet guard.
    const silentMs = toMs - Math.max(heardMs, evidence?.quietMs ?? heardMs)
    return silentMs < timing.suspectAfterMs ? undefined : heardMs
  },
  // No confirmation succeeds after the fence, and in a pair none succeeds without a message to this server.
  // If the vote came late, as after an outage of the switch, the partner gets the whole wait to reconnect.
  lastConfirmationMs({ self, own, nowMs }) {
    const heardMs = own.heardAtMs?.() ?? nowMs
    return isSoleVoter(own.status, self) && nowMs - heardMs < timing.leaseEndedAfterMs ? heardMs : nowMs
  },
  stagesAfter: (provenMs, _, { waitMs }) => ({
    leaseEnded: provenMs >= timing.leaseEndedAfterMs,
    isComplete: provenMs >= waitMs!,
  }),

  recoveryMs: ({ waitMs, hasOnlyMirrors, isPromptPair }) =>
    (hasOnlyMirrors ? timing.leaseEndedAfterMs : waitMs!) + (isPromptPair ? timing.pairReactionMs : timing.reactionMs),
}
