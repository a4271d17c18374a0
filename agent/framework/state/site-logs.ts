/** The site logs as controllers, workers and features use them. See mesh/site-log/DESIGN.md. */
import type { SiteLogStatus } from '../../../mesh/site-log/options.ts'
import type { RecordChange, SiteRecord } from '../../../mesh/site-log/records.ts'

export { StoreError } from '../../../mesh/store/store.ts'
export type { RecordChange, SiteLogStatus, SiteRecord }

export interface SiteLogs {
  /**
   * The site's log, from any full peer. Undefined while the site has none: before its first bound namespace, and from
   * `skein site lost` until all its servers are back. Requests for another site cross the line, so do not poll.
   */
  of(site: string): SiteLogClient | undefined
  /** The site's generation, or 0 if it never had a log. A log of an earlier generation has no authority. */
  generationOf(site: string): number
  /** This node's copy of its own site's log, once it has one. */
  readonly own: OwnSiteLog | undefined
  /** Calls the listener when anything above may have changed. Returns the function that unsubscribes. */
  onChange(listener: () => void): () => void
}

/** Both calls are linearizable, and throw a StoreError: NoQuorum, Unknown, PreconditionFailed or TooLarge. */
export interface SiteLogClient {
  readonly generation: number
  list<Value>(prefix: string): Promise<SiteRecord<Value>[]>
  /** Makes all changes or none, and returns their version. */
  commit(changes: readonly RecordChange[]): Promise<number>
}

export interface OwnSiteLog {
  readonly status: SiteLogStatus
  /** May be outdated, so it justifies no promotion and no deletion without a barrier. Do not modify the values. */
  readonly records: {
    get<Value>(key: string): SiteRecord<Value> | undefined
    list<Value>(prefix: string): SiteRecord<Value>[]
  }
  /** Resolves when a quorum has confirmed that `records` has all that was committed before the call. Throws StoreError. */
  barrier(): Promise<void>
  /** By `performance.now()`: the last message from this node, or from any. Without one, when this agent opened the log. */
  heardAtMs?(node?: string): number
  /** See `SiteLog.arbiter`. */
  readonly arbiter?: { name: string; silentForMs: number } | undefined
  /** See `SiteLog.keepPairing`. The cluster's log follows if it has the same two voters. */
  keepPairing?(isWanted: boolean): Promise<void>
}
