import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import { type AdminHandler, AdminRefusal, handle } from '../../../../../framework/admin-rpc.ts'
import { authorText, parseAuthor, runAs } from '../../../../../framework/author/command-author.ts'
import {
  cancelRestoreCall,
  followRestoreCall,
  type Outcome,
  type RestoreRequest,
  restoreCall,
  restoreWithOptionsCall,
  type Update,
} from '../model/rpc.ts'

interface Job {
  cancelled: AbortController
  outcomes: Outcome[]
  progress?: Update['progress']
  /** Resolves at the end, and never rejects. */
  ended: Promise<{ error?: Error }>
}

const keptResults = 64

type Restore = (request: RestoreRequest, signal: AbortSignal) => AsyncIterable<Update>

export function restoreHandlers(log: Logger, restore: Restore): AdminHandler[] {
  const detached = new DetachedRestores(log)
  const serve: Restore = async function* ({ job, ...request }, gone) {
    yield* job === undefined ? restore(request, gone) : detached.run(job, (cancelled) => restore(request, cancelled))
  }
  return [
    handle(restoreCall, serve),
    handle(restoreWithOptionsCall, serve),
    handle(followRestoreCall, ({ job, seen }) => detached.follow(job, seen)),
    handle(cancelRestoreCall, ({ job }) => detached.cancel(job)),
  ]
}

/** Restores that continue while their command is disconnected, as on a closed laptop. They end with the agent. */
class DetachedRestores {
  readonly #jobs = new Map<string, Job>()
  readonly #finished: string[] = []
  readonly #log: Logger

  constructor(log: Logger) {
    this.#log = log
  }

  /** Starts a restore under an ID that the command has chosen, and follows it. */
  run(id: string, restore: (signal: AbortSignal) => AsyncIterable<Update>): AsyncGenerator<Update> {
    if (this.#jobs.has(id)) return this.follow(id, 0)
    const job: Omit<Job, 'ended'> = { cancelled: new AbortController(), outcomes: [] }
    // The call's own author ends with its connection.
    const ended = runAs(parseAuthor(authorText()), async () => {
      try {
        for await (const { outcome, progress } of restore(job.cancelled.signal)) {
          job.progress = progress
          if (outcome) job.outcomes.push(outcome)
          if (outcome?.problem) this.#log.warn('volume not restored', { claim: outcome.claim, error: outcome.problem })
        }
        return {}
      } catch (error) {
        return { error: error as Error }
      } finally {
        if (this.#finished.push(id) > keptResults) this.#jobs.delete(this.#finished.shift()!)
      }
    })
    this.#jobs.set(id, Object.assign(job, { ended }))
    return this.follow(id, 0)
  }

  /** Leaves out the first `seen` outcomes. */
  async *follow(id: string, seen: number): AsyncGenerator<Update> {
    const job = this.#jobOf(id)
    for (let next = Math.max(0, seen); ;) {
      const end = await Promise.race([job.ended, Bun.sleep(1000)])
      while (next < job.outcomes.length) yield { outcome: job.outcomes[next++] }
      // A refusal, because the command would take a server error for a reason to reconnect.
      if (end?.error) throw new AdminRefusal(end.error.message)
      if (end) return
      yield { progress: job.progress }
    }
  }

  cancel(id: string): void {
    this.#jobOf(id).cancelled.abort(new Error('the restore was cancelled'))
  }

  #jobOf(id: string): Job {
    const job = this.#jobs.get(id)
    if (job) return job
    throw new AdminRefusal(
      'the node does not know this restore, probably because its agent has restarted. A PVC gets the data only when it is complete: see skein volumes list, and repeat the command if it is missing',
    )
  }
}
