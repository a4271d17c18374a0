import { backoffMs } from '../../../../mesh/clock/backoff.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { Progress, ReportProgress } from './model/backup.ts'
import type { Outcome, Update } from './model/rpc.ts'

interface Failure {
  reason: string
  count: number
  /** By `performance.now()`. */
  retryAtMs: number
}

/** Runs a node's backups, or its restores, one at a time, and remembers their failures. */
export class Jobs {
  progress: Progress | undefined
  /** By the name of the PV. */
  readonly failures = new Map<string, Failure>()
  readonly #turn = new Semaphore(1)
  readonly #firstRetryMs: number

  constructor(firstRetryMs: number) {
    this.#firstRetryMs = firstRetryMs
  }

  /** Never rejects: an error becomes an outcome. */
  run(claim: string, work: (progress: ReportProgress) => Promise<Outcome[]>): Promise<Outcome[]> {
    return this.#turn.run(async () => {
      this.progress = { claim, step: 'starting' }
      try {
        return await work((step, doneBytes, totalBytes) => {
          this.progress = { claim, step, doneBytes, totalBytes }
        })
      } catch (error) {
        return [{ claim, problem: (error as Error).message }]
      } finally {
        this.progress = undefined
      }
    })
  }

  /** Records the failure among a volume's outcomes, and returns its reason. */
  note(volume: string, outcomes: readonly Outcome[]): string | undefined {
    const failed = outcomes.filter(({ problem }) => problem !== undefined)
    const count = this.failures.get(volume)?.count ?? 0
    this.failures.delete(volume)
    if (failed.length === 0) return undefined
    const reason = failed
      .map(({ destination, problem }) => (destination ? `${destination}: ${problem}` : problem))
      .join('; ')
    const delayMs = backoffMs({ firstMs: this.#firstRetryMs, maxMs: 60 * this.#firstRetryMs }, count)
    this.failures.set(volume, { reason, count: count + 1, retryAtMs: performance.now() + delayMs })
    return reason
  }

  /** 0 unless the volume's last job has failed recently. */
  untilRetryMs(volume: string): number {
    return Math.max(0, (this.failures.get(volume)?.retryAtMs ?? 0) - performance.now())
  }

  /** The progress every second, and then the job's outcomes. */
  async *follow(job: Promise<Outcome[]>): AsyncGenerator<Update> {
    while (!(await Promise.race([job, Bun.sleep(1000)]))) yield { progress: this.progress }
    for (const outcome of await job) yield { outcome }
  }

  /** Resolves when the jobs that were added so far have ended. */
  idle(): Promise<void> {
    return this.#turn.run(async () => {})
  }
}
