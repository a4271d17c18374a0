import { setTimeout as sleep } from 'node:timers/promises'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { anonymousBytes, memoryBudget } from '../../../mesh/thread/memory-budget.ts'
import { type Authorizer, isAdministrator } from '../../auth/authorizer.ts'
import { tooManyRequests } from '../../object/status.ts'
import type { Call } from './call.ts'
import { isManagement, smallWriteBytes } from './object-shares.ts'

/** The memory of the process. Tests replace it. */
export interface ProcessMemory {
  budgetBytes: number
  usedBytes(): number
  /** Frees all garbage, and blocks the thread meanwhile. */
  collect(): void
}

const ownMemory: ProcessMemory = {
  budgetBytes: memoryBudget.totalBytes,
  usedBytes: anonymousBytes,
  collect: () => Bun.gc(true),
}

/** Writes wait from this share of the budget on. The rest is for those in progress, and for the node's own work. */
const fullShare = 0.95
const sampleMs = 50
/** Longer than the allocator's delay before it returns free pages (`mesh/thread/runtime-settings.ts`). */
const patienceMs = 8000
/** The runtime buffers the start of each waiting body. */
const maxWaiting = 512
/** Forced collections are at least this far apart, and take at most `collectionShare` of the thread's time. */
const collectionPauseMs = 5000
const collectionShare = 1 / 50
const warningPauseMs = 600_000
/** A rejection is reported for at least this long, so that a node at its limit does not raise one alert after another. */
export const reportedMs = 300_000
const storingVerbs = new Set(['create', 'update', 'patch'])
/** Leases keep their holders alive, and reviews are not stored. */
const exemptGroups = new Set(['coordination.k8s.io', 'authentication.k8s.io', 'authorization.k8s.io'])

/** Whether a request can add much to the stored objects, and the cluster keeps working without it. */
function isDeferrable({ info, user, request }: Call): boolean {
  if (!storingVerbs.has(info.verb) || info.subresource !== '' || exemptGroups.has(info.group)) return false
  if (user.groups.includes('system:nodes')) return false
  return !(info.verb === 'patch' && Number(request.headers.get('content-length') ?? Number.NaN) <= smallWriteBytes)
}

/**
 * Delays clients' writes while the agent's memory budget is nearly used, and rejects them if it stays so. Only writes
 * make it measure, so an idle node pays nothing. The in-process client and replication do not pass through here.
 */
export class MemoryGate {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #log: Pick<Logger, 'warn'>
  readonly #authorizer: Authorizer
  readonly #memory: ProcessMemory
  #wasFull = false
  #waiting = 0
  #sampledMs = Number.NEGATIVE_INFINITY
  #nextCollectionMs = Number.NEGATIVE_INFINITY
  #warnedMs = Number.NEGATIVE_INFINITY
  #refusedMs: number | undefined

  constructor(
    clock: Pick<Clock, 'monotonicMs'>,
    log: Pick<Logger, 'warn'>,
    authorizer: Authorizer,
    memory = ownMemory,
  ) {
    this.#clock = clock
    this.#log = log
    this.#authorizer = authorizer
    this.#memory = memory
  }

  /** Undefined if the request may continue at once. Rejects with ApiError 429 if no memory becomes free in time. */
  admit(call: Call): Promise<void> | undefined {
    if (!isDeferrable(call) || !this.#isFull()) return undefined
    const { info, user, request } = call
    const isExempt = isManagement(info.namespace, info.resource) && isAdministrator(this.#authorizer, user)
    return isExempt ? undefined : this.#wait(request.signal)
  }

  /** The budget in bytes, from a rejected write until there is room again. Otherwise undefined, without a measurement. */
  exhaustedBudget(): number | undefined {
    if (this.#refusedMs === undefined) return undefined
    const isRecent = this.#clock.monotonicMs() - this.#refusedMs < reportedMs
    if (isRecent || this.#isFull()) return this.#memory.budgetBytes
    this.#refusedMs = undefined
    return undefined
  }

  #isFull(): boolean {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#sampledMs >= sampleMs) {
      this.#sampledMs = nowMs
      this.#wasFull = this.#memory.usedBytes() > this.#memory.budgetBytes * fullShare
    }
    return this.#wasFull
  }

  async #wait(signal: AbortSignal): Promise<void> {
    if (this.#waiting >= maxWaiting) throw this.#refusal()
    this.#waiting++
    try {
      const deadlineMs = this.#clock.monotonicMs() + patienceMs
      do {
        await sleep(sampleMs)
        if (!this.#isFull()) return
        this.#collectWhenDue()
      } while (!signal.aborted && this.#clock.monotonicMs() < deadlineMs)
      throw this.#refusal()
    } finally {
      this.#waiting--
    }
  }

  /** The runtime collects only when the program allocates, which waiting requests do not. */
  #collectWhenDue(): void {
    const beginMs = this.#clock.monotonicMs()
    if (beginMs < this.#nextCollectionMs) return
    this.#memory.collect()
    const tookMs = this.#clock.monotonicMs() - beginMs
    this.#nextCollectionMs = beginMs + Math.max(collectionPauseMs, tookMs / collectionShare)
  }

  #refusal(): Error {
    const budgetMiB = Math.round(this.#memory.budgetBytes / 2 ** 20)
    const nowMs = this.#clock.monotonicMs()
    this.#refusedMs = nowMs
    if (nowMs - this.#warnedMs >= warningPauseMs) {
      this.#warnedMs = nowMs
      this.#log.warn('the memory budget is used up: the API rejects writes that add data', { budgetMiB })
    }
    const advice = 'try again later, delete objects, or give the node more memory'
    return tooManyRequests(`this node has used up its memory budget of ${budgetMiB} MiB: ${advice}`, 5)
  }
}
