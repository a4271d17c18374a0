import type { Address } from '../destination/address.ts'
import type { SnapshotStatus } from './report.ts'

/** What volume backups need of scheduled snapshots: this node's destinations, and the news of each snapshot. */
export interface SnapshotFeed {
  /** Follows the cluster's settings. */
  readonly destinations: readonly Address[]
  credentialsFile?: string
  /** Undefined until the first round or announcement. */
  status(): SnapshotStatus | undefined
  /** Calls when the status or the destinations may have changed, until the returned function is called. */
  onStatus(listener: () => void): () => void
}
