/**
 * The times of a failover, in the order of its steps. The test beside this file asserts how they must relate.
 * Servers of two releases rely on each other's `freezeAfterMs`, `watchdogMs` and `fencedAfterMs`.
 */

/** Fencing is safe while no clock runs faster or slower than real time by more than this fraction. */
export const clockError = 0.1

/** Between the probes of a neighbour whose link is down. */
export const roundMs = 1000
/** The same, once every probed neighbour is reported. */
export const slowRoundMs = 5000
/** A link takes 2 to 6 s to fail, so a full peer is silent after about 10 s. An edge node then still gets a probe of 5 s. */
export const silentRounds = { peer: 7, edge: 3 } as const
/**
 * A silent neighbour is reported, which evicts its pods, after this many more rounds. The last request is then sent at
 * least 11 s after its link was lost, so a loss of 10 s evicts nothing. Fences and votes do not wait for the report.
 */
export const reportRounds = 3
/** Rounds count as consecutive if no more than this passes between two witnessed ones. It allows one lost response. */
export const maxGapMs = 3 * roundMs - 200
/** Without a witness for longer than this, the neighbour had the time to take this node for dead. */
export const maxUnwitnessedMs = (silentRounds.peer - 0.5) * roundMs
/** After a power cut, the other servers may need this much longer to boot. */
export const bootMs = 120_000

/** How often the agent renews the lease from the site log, and checks the fences. */
export const confirmEveryMs = 2000
export const guardTickMs = 1000
/** The guard asks the other hosts after two missed confirmations. */
export const probeAfterMs = 2 * confirmEveryMs + guardTickMs
/** The agent replaces a guard that has not reported for this long. */
export const guardHangsAfterMs = 6000
/** The watchdog resets a host whose guard has not run for this long. */
export const watchdogMs = 12_000
/** The watchdog stays armed for this long after an exemption begins, so that the agent can rely on the guard's last report. */
export const stayArmedMs = 5000
/** The guard kills an agent whose heartbeats have stopped for this long. */
export const agentHangsAfterMs = 30_000
/** The lease: a server freezes its guarded pods when it has been isolated for this long. */
export const freezeAfterMs = 15_000

/** From the moment that a server is found silent, shortly before it gets the verdict `dead`, until it is fenced. */
export const fencedAfterMs = 30_000
/** The rest of that wait when the server gets its verdict. */
export const fencedAfterVerdictMs = fencedAfterMs - reportRounds * roundMs
/** The part of `fencedAfterMs` for which probes must show the silence. It is known only up to the last round. */
export const provenSilenceMs = fencedAfterMs - slowRoundMs - roundMs

/** After an ordinary power cut, a copy seems to lack its interval and at most this: a slow transfer, and the link's timeout. */
export const copySlackMs = 30_000
/** A copy that lacks more is promoted only when the primary has been off for this long. */
export const rebootWaitMs = 300_000

/** What `skein site check` allows for the neighbours' report, the verdict and the start of a container. */
export const reactionMs = 20_000

// The remaining times apply to a server whose lease comes from the grants of other guards.

/** Also the tick of a guard that has peers. */
export const challengeEveryMs = 500
/** A fence begins when a server has sent neither a challenge nor a message of the site log for this long. */
export const suspectAfterMs = 3000
/** From the sending of the challenge. */
export const grantedLeaseMs = 10_000
/** Replaces `watchdogMs` near the end of a lease. */
export const grantedWatchdogMs = 10_000

/** The whole seconds after which the fastest clock has outlasted this time on the slowest clock. */
const outlasting = (ms: number): number => Math.ceil((ms * (1 + clockError)) / (1 - clockError) / 1000) * 1000

/** A working guard has frozen its pods. */
export const leaseEndedAfterMs = outlasting(grantedLeaseMs + challengeEveryMs)
/** A watchdog that needs `resetMs` has reset the host, even if the guard hung at the end of its lease. */
export const fenceWaitMs = (resetMs: number = grantedWatchdogMs): number => outlasting(grantedLeaseMs + resetMs)
/** A server with guarded pods on CSI volumes lets its watchdog reset it when its lease has been expired for this long. */
export const resetHostAfterMs = 60_000
/** From the completion of its fence until it has been reset. The watchdog of a guard with frozen pods has up to 12 s to spare. */
export const hostIsResetAfterMs = outlasting(resetHostAfterMs + 12_000)
/** Replaces `reactionMs` in a pair with an arbiter, whose fence counts from the failure itself. */
export const pairReactionMs = 10_000

/** Between the guard's probes of the data disk, and between the agent's checks for faults. */
export const faultCheckMs = 5000
/** A server asks to yield when its data disk has failed, or completed no request, for this long. */
export const diskFaultAfterMs = 30_000
/** The same when an error of the node has kept a protected pod down for this long. */
export const nodeFaultAfterMs = 60_000
/** The least time between two yields in a site. */
export const yieldEveryMs = 600_000
