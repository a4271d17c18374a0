import { within } from '../../../../mesh/clock/deadline.ts'
import { Signal } from '../../../../mesh/concurrency/signal.ts'
import { NewestLines } from './newest-lines.ts'
import {
  failureNotice,
  noLogsNotice,
  purgedNotice,
  reconnectedNotice,
  skippedNotice,
  summaryNotices,
} from './notices.ts'
import { heartbeatMs, type NodeItem, type ScanSummary, scanLimitMs } from './peer-rpc.ts'
import type { Query } from './query.ts'
import { type LogBatch, type LogLine, maxTailLines, type Notice } from './shared/results.ts'

/** For a node's first result, which may have to cross a slow line. */
const firstResultMs = 60_000
const firstSilenceMs = scanLimitMs + 5000
const retryMs = 10_000
const linesPerBatch = 500

export interface SearchedNodes {
  names(): string[]
  ask(node: string, query: Query, signal: AbortSignal): AsyncIterator<NodeItem>
}

interface NodeState {
  isAsked: boolean
  hasFailed: boolean
  /** Set once the node has answered: where it continues after a failure. */
  resumeUs?: number
}

/** Asks all nodes, and merges their lines. Use an instance once. */
export class ClusterSearch {
  readonly #states = new Map<string, NodeState>()
  readonly #changed = new Signal()
  readonly #ended = new AbortController()
  /** The nodes whose first result is still missing from the first batch. */
  readonly #awaited = new Set<string>()
  readonly #past: NewestLines<LogLine>
  #hasLogs = false
  /** By node: the time until which its first result may lack lines. */
  readonly #purged = new Map<string, number>()
  /** The followed lines that wait for the reader. A slow reader loses the oldest. */
  #waiting = new NewestLines<LogLine>(maxTailLines)
  /** By reason and node, so that they cannot pile up behind a slow reader. */
  readonly #notices = new Map<string, Notice>()

  constructor(
    private readonly nodes: SearchedNodes,
    private readonly query: Query,
  ) {
    this.#past = new NewestLines(query.tail)
  }

  /** While it follows, it also yields an empty batch now and then. */
  async *batches(signal: AbortSignal): AsyncGenerator<LogBatch> {
    const end = (): void => {
      this.#ended.abort()
      this.#changed.notify()
    }
    signal.addEventListener('abort', end)
    try {
      if (signal.aborted) return
      for (const node of this.nodes.names()) this.#awaited.add(node)
      this.#askIdleNodes()
      while (this.#awaited.size > 0 && !signal.aborted) await this.#changed.next()
      if (!this.#hasLogs && this.#purged.size === 0) this.#note(noLogsNotice(this.query))
      const lines = this.#past.take()
      for (const [node, untilUs] of this.query.tail > 0 ? this.#purged : [])
        if (untilUs > (this.#past.cutoffUs ?? 0)) this.#note(purgedNotice(node, untilUs))
      yield { lines, notices: this.#takeNotices(), earlierUntilUs: this.#past.cutoffUs }
      if (this.query.follow) yield* this.#follow(signal)
    } finally {
      signal.removeEventListener('abort', end)
      end()
    }
  }

  async *#follow(signal: AbortSignal): AsyncGenerator<LogBatch> {
    for (let retryAtMs = performance.now() + retryMs; !signal.aborted;) {
      if (this.#waiting.isEmpty && this.#notices.size === 0) await this.#changed.next(retryAtMs - performance.now())
      if (performance.now() >= retryAtMs) {
        retryAtMs = performance.now() + retryMs
        this.#askIdleNodes()
      }
      const lines = this.#waiting.take()
      if (this.#waiting.cutoffUs !== undefined) this.#note(skippedNotice())
      this.#waiting = new NewestLines(maxTailLines)
      yield { lines, notices: this.#takeNotices() }
    }
  }

  /** Asks the nodes that are new, or have failed. */
  #askIdleNodes(): void {
    for (const node of this.nodes.names()) {
      const state = this.#states.getOrInsert(node, { isAsked: false, hasFailed: false })
      if (state.isAsked) continue
      state.isAsked = true
      const left = new AbortController()
      void this.#read(node, state, AbortSignal.any([left.signal, this.#ended.signal]))
        .catch((error: Error) => {
          if (!state.hasFailed) this.#note(failureNotice(node, error))
          state.hasFailed = true
        })
        .finally(() => {
          left.abort()
          state.isAsked = false
          this.#awaited.delete(node)
          this.#changed.notify()
        })
    }
  }

  async #read(node: string, state: NodeState, signal: AbortSignal): Promise<void> {
    const { resumeUs } = state
    const query = resumeUs === undefined ? this.query : { ...this.query, sinceUs: resumeUs, tail: maxTailLines }
    const items = this.nodes.ask(node, query, signal)
    const firstEndMs = performance.now() + firstResultMs
    // Lines that do not fit into a node's first result are earlier than the user asked for, and not skipped.
    let isContinued = resumeUs !== undefined
    try {
      for (let count = 1; !signal.aborted; count++) {
        const isAwaited = this.#awaited.has(node)
        const limitMs = isAwaited ? Math.min(firstSilenceMs, firstEndMs - performance.now()) : 2 * heartbeatMs
        const { done, value } = await within(limitMs, items.next(), () => new Error('it took too long'))
        if (done) throw new Error('it closed the connection')
        const { line, summary } = value
        const newestUs = line?.timeUs ?? summary?.cutoffUs ?? 0
        state.resumeUs = Math.max(state.resumeUs ?? this.query.sinceUs ?? 0, newestUs + 1)
        if (line) (isAwaited ? this.#past : this.#waiting).add({ ...line, node }, 'later')
        if (summary) {
          if (isContinued && summary.cutoffUs !== undefined) this.#note(skippedNotice(node))
          isContinued = true
          this.#finishScan(node, state, summary)
          if (!query.follow) return
        }
        if (summary || count % linesPerBatch === 0) this.#changed.notify()
      }
    } finally {
      // Not awaited, because it waits for a read that the caller is about to abort.
      void items.return?.().catch(() => {})
    }
  }

  #finishScan(node: string, state: NodeState, summary: ScanSummary): void {
    if (state.hasFailed) this.#note(reconnectedNotice(node))
    state.hasFailed = false
    for (const notice of summaryNotices(node, summary)) this.#note(notice)
    if (!this.#awaited.delete(node)) return
    this.#hasLogs ||= summary.hasLogs
    if (summary.purgedUntilUs !== undefined) this.#purged.set(node, summary.purgedUntilUs)
    if (summary.cutoffUs !== undefined) this.#past.cutAt(summary.cutoffUs)
  }

  #note(notice: Notice): void {
    const key = `${notice.reason} ${notice.node}`
    this.#notices.delete(key)
    this.#notices.set(key, notice)
  }

  #takeNotices(): Notice[] {
    const notices = [...this.#notices.values()]
    this.#notices.clear()
    return notices
  }
}
