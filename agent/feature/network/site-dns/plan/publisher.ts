import type { Outcome } from '../shared/report.ts'
import type { WantedName } from './plan.ts'

/** Publishes the names of one zone, by dynamic updates or by mDNS. */
export interface Publisher {
  /**
   * Cheap if nothing has changed. Rejects if the whole zone is affected.
   * @param mayDelete confirms that `wanted` is complete and current
   * @returns false if work remains, so that it should be called again soon
   */
  publish(wanted: readonly WantedName[], mayDelete: () => Promise<boolean>): Promise<boolean>
  outcomeOf(name: string): Outcome | undefined
  /** Leaves the records valid, because applications outlive the agent and another node may take over. */
  close(): void
}
