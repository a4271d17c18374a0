import { ApiError } from '../../../../../api/object/api-error.ts'
import type { TransactionDraft } from '../../../../../api/resource/definition.ts'
import { type BackoffPolicy, backoffMs } from '../../../../../mesh/clock/backoff.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { type Committed, StoreError } from '../../../../../mesh/store/store.ts'
import { type Description, mergeUser } from './description.ts'
import type { BranchRulesOptions } from './options.ts'
import type { SubjectTransaction } from './transaction.ts'

/** Three seconds of a line of 256 kbit/s, so that no transaction misses its deadline behind the others. */
const maxBytesInFlight = 96 * 1024
const retry: BackoffPolicy = { firstMs: 250, maxMs: 4000 }
const maxFailures = 8
const transientCodes = new Set(['NoQuorum', 'Unknown', 'Overloaded', 'FutureRevision'])
const keepAliveMs = 3000

/** Commits the transactions of one merge, over a line that may be slow or fail. */
export class MainWriter {
  readonly #bytes = new Semaphore(maxBytesInFlight)

  constructor(
    private readonly options: BranchRulesOptions,
    private readonly signal: AbortSignal,
    private readonly progressed: () => void,
  ) {}

  /** Undefined if a precondition failed. Without a description, the transaction is not kept in the history. */
  async commit(draft: TransactionDraft, description?: Description): Promise<Committed | undefined> {
    const { user = mergeUser, message = 'record the progress of a merge', trailers } = description ?? {}
    const context = { user: { name: user, groups: [] }, isTrusted: true, isMerge: true, trailers, warn() {} }
    const sizeBytes = draft.changes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0)
    await this.#bytes.acquire(sizeBytes, this.signal)
    const committed = await this.options.registry
      .commit({ ...draft, class: description ? 'durable' : 'transient' }, context, message)
      .finally(() => this.#bytes.release(sizeBytes))
    if (committed) this.progressed()
    else await this.refresh()
    return committed
  }

  /** False if a precondition failed. */
  async commitSubject({ draft, description, parts, unmerged }: SubjectTransaction): Promise<boolean> {
    const preconditions = [...draft.preconditions]
    for (const part of parts) {
      const present = await this.options.registry.store.get(part.key)
      const isWritten = present && Buffer.compare(present.value, part.value!) === 0
      const written = isWritten ? present : await this.commit({ preconditions: unmerged, changes: [part] })
      if (!written) return false
      preconditions.push({ key: part.key, revision: written.revision })
    }
    return (await this.commit({ ...draft, preconditions }, description)) !== undefined
  }

  /** Waits until this node has everything that main has committed. */
  async refresh(): Promise<void> {
    await this.options.registry.refresh()
    this.progressed()
  }

  /** Repeats a step while main is unavailable. The step must read its marks again, because they settle an unknown outcome. */
  async retrying<T>(step: () => Promise<T>): Promise<T> {
    for (let failures = 0; ; failures++) {
      this.signal.throwIfAborted()
      try {
        if (failures > 0) await this.refresh()
        return await step()
      } catch (error) {
        if (!isUnavailable(error) || failures >= maxFailures) throw error
      }
      await this.sleep(backoffMs(retry, failures + 1))
    }
  }

  /**
   * Reports progress during a bounded wait, as long as main responds. Otherwise a webhook that hangs would look like a dropped line,
   * and the merge would start over for ever.
   */
  async keepingAlive<T>(waiting: Promise<T>): Promise<T> {
    const done = new AbortController()
    const keepAlive = async () => {
      for (;;) {
        await this.sleep(keepAliveMs, done.signal)
        if (done.signal.aborted || this.signal.aborted) return
        await this.refresh()
      }
    }
    // If main does not respond, the missing progress reports that.
    keepAlive().catch(() => {})
    return await waiting.finally(() => done.abort())
  }

  sleep(ms: number, signal = this.signal): Promise<void> {
    return (this.options.sleep ?? sleep)(ms, signal)
  }
}

function isUnavailable(error: unknown): boolean {
  return error instanceof StoreError ? transientCodes.has(error.code) : error instanceof ApiError && error.code === 504
}

function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const wake = () => {
      clearTimeout(timer)
      signal.removeEventListener('abort', wake)
      resolve()
    }
    const timer = setTimeout(wake, signal.aborted ? 0 : ms)
    signal.addEventListener('abort', wake)
  })
}
