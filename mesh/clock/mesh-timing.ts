/** The times of the mesh from which other timeouts derive. The test beside this file asserts how they must relate. */

/** The leader's pulse is the only regular traffic between sites, so an idle learner hears the leader this often. */
export const pulseMs = 15_000
/** A node responds to a pulse within this time, including the wait for the nodes below it. */
export const pulseResponseMs = 5000
/** After this much silence, a pulse or its response is overdue. */
export const missedPulseMs = pulseMs + pulseResponseMs
/** A node that changes its parent in the mesh can miss one pulse. A longer silence than this has another cause. */
export const unheardMs = pulseMs + missedPulseMs + 1000

/** Raft counts time in ticks. Some tests shorten them. */
export const raftTickMs = 100
/** Between the heartbeats of an idle site log. */
export const siteHeartbeatMs = 2000
/** A member of a site log counts as present for this long after its last message. */
export const sitePresentMs = 2 * siteHeartbeatMs + 1000
/** A request to a site log fails after this time. */
export const siteRequestMs = 5000

/** How often each of two voters checks whether it must claim the only vote. */
export const claimCheckMs = 1000
/** Without a leader for this long, the preferred server claims the only vote. The other waits up to twice as long. */
export const claimAfterMs = 2000
/** A standby leaves the pairing to a primary whose agent may be restarting for at most this long. */
export const deferClaimMs = 60_000
export const witnessPollMs = 30_000
/** A pair without its arbiter survives no failure. After this time one server gets the only vote, and survives the other. */
export const arbiterPatienceMs = 60_000
/** A witness that was replaced is used again when it has responded for this long. */
export const witnessSteadyMs = 120_000
