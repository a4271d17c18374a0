import { backoffMs } from '../../../../../../mesh/clock/backoff.ts'
import { Semaphore } from '../../../../../../mesh/concurrency/semaphore.ts'
import type { Progress, ReportProgress } from '../model/backup.ts'
import type { Outcome, Update } from '../model/rpc.ts'

interface Failure {
  reason: string
  count: number
  /** By `performance.now()`. */
  retryAtMs: number
}

/** For post-backup commands. Those that are not done by then run again at the next start. */
const stopTimeoutMs = 3000

/** Runs backups, or restores, one at a time for each node, and remembers their failures. */
export class Jobs {
  /** By the name of the PV. */
  readonly failures = new Map<string, Failure>()
  /** By the node that has the data. */
  readonly #turns = new Map<string, Semaphore>()
  readonly #running = new Map<string, Progress>()
  readonly #firstRetryMs: number

  constructor(firstRetryMs: number) {
    this.#firstRetryMs = firstRetryMs
  }

  get progress(): Progress[] {
    return [...this.#running.values()]
  }

  /** Never rejects: an error becomes an outcome. */
  run(node: string, claim: string, work: (progress: ReportProgress) => Promise<Outcome[]>): Promise<Outcome[]> {
    const turn = this.#turns.get(node) ?? new Semaphore(1)
    this.#turns.set(node, turn)
    return turn.run(async () => {
      const report: ReportProgress = (step, doneBytes, totalBytes) =>
        void this.#running.set(node, { claim, step, doneBytes, totalBytes })
      report('starting')
      try {
        return await work(report)
      } catch (error) {
        return [{ claim, problem: (error as Error).message }]
      } finally {
        this.#running.delete(node)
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

  retryNow(): void {
    for (const failure of this.failures.values()) failure.retryAtMs = 0
  }

  /** The progress at intervals, and then the job's outcomes. */
  async *follow(node: string, job: Promise<Outcome[]>, everyMs = 1000): AsyncGenerator<Update> {
    while (!(await Promise.race([job, Bun.sleep(everyMs)]))) yield { progress: this.#running.get(node) }
    for (const outcome of await job) yield { outcome }
  }

  /** Gives the jobs a moment to end, after their signal was aborted. */
  async stopped(): Promise<void> {
    const idle = Promise.all([...this.#turns.values()].map((turn) => turn.run(async () => {})))
    await Promise.race([idle, Bun.sleep(stopTimeoutMs)])
  }
}
