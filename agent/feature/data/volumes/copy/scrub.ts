import type { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import type { VolumeContext } from './volume-context.ts'

const everyMs = 30 * 86_400_000
/** How long a scrub counts as a verification. A drain may take this long. */
const verifiedForMs = 3_600_000

export const damageMessage = (isPrimary: boolean): string =>
  `a scrub found damaged data in the image: check the disk; ${isPrimary ? 'promote a copy or restore a backup' : 'the copy is being replaced'}`

/** Verifies the checksums of the data: once a month, and before another holder gives its data up. */
export class Scrubs {
  isRequested = false
  /** By `performance.now()`. */
  #endedAtMs = Number.NEGATIVE_INFINITY

  /** @param turn shared by the node's volumes */
  constructor(
    private readonly context: VolumeContext,
    private readonly turn: Semaphore,
  ) {}

  /** Returns whether a scrub is needed, because none has ended recently. */
  request(): boolean {
    const { held, store } = this.context
    const isBeingReplaced = store.cached.isDamaged && !held.isPrimary
    this.isRequested ||= !isBeingReplaced && performance.now() - this.#endedAtMs > verifiedForMs
    return this.isRequested
  }

  /** Returns when the next scrub is due. */
  async runIfDue(signal: AbortSignal): Promise<Requeue> {
    const { held, holder, store } = this.context
    const lastMs = await store.edit((ledger) => {
      ledger.scrubbedAtMs = Math.min(ledger.scrubbedAtMs ?? Date.now(), Date.now())
      return ledger.scrubbedAtMs
    })
    if (!this.isRequested && lastMs + everyMs > Date.now()) return lastMs + everyMs - Date.now()
    await this.turn.acquire(1, signal)
    const { image } = held
    const isDamaged = await image.findsDamage(signal).finally(() => this.turn.release())
    // A full resend has replaced the image meanwhile.
    if (image !== held.image) return 0
    await store.edit((ledger) => Object.assign(ledger, { scrubbedAtMs: Date.now(), isDamaged }))
    this.isRequested = false
    // The result says nothing about the image that replaces a damaged copy.
    if (!isDamaged || held.isPrimary) this.#endedAtMs = performance.now()
    if (isDamaged) held.event('Warning', 'VolumeDamaged', `On ${holder.nodeName}, ${damageMessage(held.isPrimary)}.`)
    held.wake()
    return everyMs
  }
}
