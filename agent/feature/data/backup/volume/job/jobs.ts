import { backoffMs } from '../../../../../../mesh/clock/backoff.ts'
import type { Progress, ReportProgress } from '../model/backup.ts'
import type { Outcome, Update } from '../model/rpc.ts'
import { Turns } from './turns.ts'

interface Failure {
  reason: string
  count: number
  /** By `performance.now()`. */
  retryAtMs: number
}

/** For post-backup commands. Those that are not done by then run again at the next start. */
const stopTimeoutMs = 3000

/** Runs backups, or restores, in each node's turns, and remembers their failures. */
export class Jobs {
  /** By the name of the PV. */
  readonly failures = new Map<string, Failure>()
  /** By the node that has the data. */
  readonly #turns = new Map<string, Turns>()
  readonly #running = new Set<{ node: string; progress: Progress }>()
  readonly #unfinished = new Set<Promise<unknown>>()
  readonly #perNode: number
  readonly #firstRetryMs: number

  constructor(firstRetryMs: number, perNode = 1) {
    this.#perNode = perNode
    this.#firstRetryMs = firstRetryMs
  }

  get progress(): Progress[] {
    return [...this.#running].map(({ progress }) => progress)
  }

  /** Never rejects: an error becomes an outcome. */
  run(node: string, claim: string, work: (progress: ReportProgress) => Promise<Outcome[]>): Promise<Outcome[]> {
    const job = this.#turns.getOrInsert(node, new Turns(this.#perNode)).run(claim.split('/')[0]!, async () => {
      const running = { node, progress: { claim, step: 'starting' } as Progress }
      const report: ReportProgress = (step, doneBytes, totalBytes) => {
        running.progress = { claim, step, doneBytes, totalBytes }
      }
      this.#running.add(running)
      try {
        return await work(report)
      } catch (error) {
        return [{ claim, problem: (error as Error).message }]
      } finally {
        this.#running.delete(running)
      }
    })
    this.#unfinished.add(job)
    return job.finally(() => this.#unfinished.delete(job))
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

  /** The progress of this PVC's job, or of one that it waits for, at intervals, and then the job's outcomes. */
  async *follow(node: string, job: Promise<Outcome[]>, claim?: string, everyMs = 1000): AsyncGenerator<Update> {
    while (!(await Promise.race([job, Bun.sleep(everyMs)]))) {
      const ofNode = [...this.#running].filter((one) => one.node === node).map(({ progress }) => progress)
      yield { progress: ofNode.find((one) => one.claim === claim) ?? ofNode[0] }
    }
    for (const outcome of await job) yield { outcome }
  }

  /** Gives the jobs a moment to end, after their signal was aborted. */
  async stopped(): Promise<void> {
    await Promise.race([Promise.all(this.#unfinished), Bun.sleep(stopTimeoutMs)])
  }
}
