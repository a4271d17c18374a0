export const nodeLeaseNamespace = 'kube-node-lease'

/** The liveness record renews only Leases that have this annotation, with the value `true`. */
export const derivedRenewalAnnotation = 'skein.local/renewed-by-leader'

/** Shorter than the 40 s that a Lease lasts. */
export const renewalIntervalMs = 30_000

/**
 * An idle cluster skips this many renewals in a row. Records are then just over five minutes apart, so that each one moves
 * the compaction window up to the previous one.
 */
export const maxSkippedRenewals = 10
export const maxPauseMs = maxSkippedRenewals * renewalIntervalMs

/** Writes the liveness record, from which the API derives Node Leases. */
export interface LivenessRecorder {
  /** Whether a node waits for a renewal on behalf of a client. */
  readonly isRequested: boolean
  /** Whether renewals are paused, and the last one included this node. */
  isPausedFor(name: string): boolean
  /** Whether renewals are paused, the same nodes are alive, and nothing was written since the last renewal. */
  maySkip(alive: ReadonlySet<string>): boolean
  /** Renews the Leases of these nodes with one write. The record counts down to a pause. */
  renew(alive: ReadonlySet<string>, timeMs: number): Promise<void>
}
