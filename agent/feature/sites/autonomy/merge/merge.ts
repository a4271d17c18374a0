import { parseKey, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import type { TransactionDraft } from '../../../../../api/resource/definition.ts'
import { configmaps, secrets } from '../../../../../api/schema/generated/resources.ts'
import type { Journal } from '../../../../../mesh/branch/branch-rules.ts'
import { type BackoffPolicy, backoffMs } from '../../../../../mesh/clock/backoff.ts'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { type Revision, StoreError } from '../../../../../mesh/store/store.ts'
import { type Attempt, decide } from './decision.ts'
import { foldingDraft, pruningDraft } from './fold.ts'
import { MainReader } from './main-reader.ts'
import { MainWriter } from './main-writer.ts'
import { isPending, longestCopies, type Placed, recordsBySubject, subjectMarkKey } from './marks.ts'
import type { BranchRulesOptions } from './options.ts'
import { isQuota, transactionOf } from './transaction.ts'

const maxOverlapping = 16
const admissionRetry: BackoffPolicy = { firstMs: 1000, maxMs: 4000 }
const maxAdmissionRetries = 5
/** After this many failed commits, a subject's merge falls back to the next of `fallbacks`. */
const commitsPerFallback = 8
const fallbacks: Attempt['givesUp'][] = [undefined, 'sizes', 'changes', 'pods']

/** What the attempts at one subject have learned. */
interface Task {
  subject: string
  records: readonly Placed[]
  /** The most records that fit into a transaction. */
  maxRecords: number
  failedCommits: number
  admissionRetries: number
  /** It changes a ResourceQuota, so it would conflict with every other such write in its namespace. */
  isCharged: boolean
}

/** One run of `BranchRules.merge`. All that must survive an interruption is in the marks on main. */
export class Merge {
  readonly #options: BranchRulesOptions
  readonly #writer: MainWriter
  readonly #slots = new Semaphore(maxOverlapping)
  readonly #quotas = new KeyedMutex()
  readonly #failed = new AbortController()
  readonly #heldKeys = new Set<string>()

  constructor(options: BranchRulesOptions, signal: AbortSignal, progressed: () => void) {
    this.#options = options
    this.#writer = new MainWriter(options, AbortSignal.any([signal, this.#failed.signal]), progressed)
  }

  async run(journals: readonly Journal[]): Promise<Revision> {
    const { store } = this.#options.registry
    const subjects = [...recordsBySubject(journals)]
    await this.#writer.retrying(() => this.#writer.refresh())
    for (const isFirst of [true, false]) {
      const phase = subjects.filter(([subject]) => isConfiguration(subject) === isFirst)
      await this.#all(phase.map(([subject, records]) => this.#mergeSubject(subject, records)))
    }
    const copies = longestCopies(journals)
    await this.#all(copies.map((journal) => this.#drain(() => foldingDraft(store, journal))))
    for (const primary of new Set(copies.map((journal) => journal.primary))) {
      await this.#drain(() => pruningDraft(store, primary))
    }
    return store.revision
  }

  /** The first failure stops the other tasks. */
  async #all(tasks: Promise<void>[]): Promise<void> {
    await Promise.all(tasks).catch((error) => {
      this.#failed.abort(error)
      throw error
    })
  }

  async #drain(next: () => Promise<TransactionDraft>): Promise<void> {
    const step = async () => {
      for (let draft = await next(); draft.changes.length > 0; draft = await next()) await this.#writer.commit(draft)
    }
    await this.#slots.run(() => this.#writer.retrying(step))
  }

  async #mergeSubject(subject: string, records: readonly Placed[]): Promise<void> {
    const writer = this.#writer
    const task = { subject, records, maxRecords: Infinity, failedCommits: 0, admissionRetries: 0, isCharged: false }
    const step = () => this.#slots.run(() => writer.retrying(() => this.#attempt(task)))
    for (;;) {
      const next = await (task.isCharged ? this.#quotas.run(parseKey(subject)!.namespace, step) : step())
      if (next === 'done') return
      if (next === 'later') await writer.sleep(backoffMs(admissionRetry, ++task.admissionRetries))
    }
  }

  async #attempt(task: Task): Promise<'done' | 'again' | 'later'> {
    const { subject } = task
    const [options, writer, heldKeys] = [this.#options, this.#writer, this.#heldKeys]
    const main = new MainReader(options.registry)
    await main.loadMarks(task.records)
    const marks = task.records.map(({ journalId }) => main.markAt(subjectMarkKey(journalId, subject)))
    if (marks.some(({ isHeld }) => isHeld)) heldKeys.add(subject)
    const pending = task.records.filter((record) => isPending(record, main.markAt))
    if (pending.length === 0) return 'done'
    const level = Math.floor(task.failedCommits / commitsPerFallback)
    if (level >= fallbacks.length) throw new Error(`main keeps refusing the marks of ${subject}`)
    const records = pending.slice(0, task.maxRecords)
    const isPartial = records.length < pending.length
    const wasForbidden = marks.some(({ isForbidden }) => isForbidden)
    const attempt = { options, main, subject, records, isPartial, wasForbidden, heldKeys, givesUp: fallbacks[level] }
    const decision = await writer.keepingAlive(decide(attempt))
    if (decision.isTransient) {
      // This throws if the line has dropped, which must not count against the change.
      await writer.refresh()
      if (task.admissionRetries < maxAdmissionRetries) return 'later'
    }
    const transaction = await transactionOf(attempt, decision)
    if (!task.isCharged && transaction.draft.changes.some(isQuota)) {
      task.isCharged = true
      return 'again'
    }
    try {
      const isCommitted = await writer.commitSubject(transaction)
      task.failedCommits = isCommitted ? 0 : task.failedCommits + 1
    } catch (error) {
      if (!(error instanceof StoreError && error.code === 'TooLarge')) throw error
      if (records.length > 1) task.maxRecords = Math.ceil(records.length / 2)
      else task.failedCommits += commitsPerFallback
    }
    return 'again'
  }
}

/** ConfigMaps and Secrets are merged before the Deployments that may use them. */
function isConfiguration(key: string): boolean {
  return [configmaps, secrets].some((ref) => key.startsWith(resourcePrefix(ref)))
}
