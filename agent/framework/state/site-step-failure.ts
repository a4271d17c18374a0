import { isReason } from '../../../api/object/api-error.ts'
import type { Warning } from '../warning.ts'
import { siteStepFailing } from '../warnings.ts'
import { type SiteLogs, StoreError } from './site-logs.ts'

/** Longer than an election, or the switch to a branch. */
const warnAfterMs = 60_000

/** Whether a store has refused for lack of a quorum, which is normal in a cut-off site and has its own warning. */
export const lacksQuorum = (error: unknown): boolean =>
  isReason(error, 'ServiceUnavailable') || (error instanceof StoreError && error.code === 'NoQuorum')

/** Warns when every run of a task has failed for a minute although the site log has a leader. The task's retries drive it. */
export class SiteStepFailure {
  #failure: { cause: string; firstMs: number; lastMs: number } | undefined

  /** @param task completes "this node cannot" */
  constructor(
    readonly task: string,
    readonly siteLogs: Pick<SiteLogs, 'own'>,
  ) {}

  /** Call it after each run, with undefined if the run has succeeded or had nothing to do. */
  note(cause: string | undefined): void {
    const lastMs = performance.now()
    const firstMs = this.#failure?.firstMs ?? lastMs
    this.#failure = cause === undefined || this.#isLeaderless ? undefined : { cause, firstMs, lastMs }
  }

  get warnings(): Warning[] {
    const failure = this.#failure
    const isLasting = failure && failure.lastMs - failure.firstMs >= warnAfterMs
    return isLasting && !this.#isLeaderless ? [siteStepFailing(this.task, failure.cause)] : []
  }

  get #isLeaderless(): boolean {
    const { own } = this.siteLogs
    return own !== undefined && own.status.leader === undefined
  }
}
