/** How the standby of a volume that prefers a mirror offers to become one, and returns to a copy. See DESIGN.md. */
import { imageBytesFor, type MirrorReadiness, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import type { Requeue } from '../../../../framework/reconciler.ts'
import { trustsPeer, withoutMirror, withReadiness } from '../decision/mode.ts'
import { isPrimaryChecked } from './decisions.ts'
import type { HeldState } from './held-state.ts'
import { keptCopyOf, mayHoldUniqueData } from './image-steps.ts'

/** A new mirror that has had no connection for this long is given up, because no copies are sent meanwhile. */
const connectMs = 120_000
const checkMs = 10_000
const maxRetryMs = 86_400_000
/** A restart forgets the number of failures. A shop that boots daily must not begin with short pauses each morning. */
const retryAfterRestartMs = 6 * 3_600_000

export async function publishReadiness(held: HeldState, readiness: MirrorReadiness | undefined): Promise<void> {
  const { status } = held.volume
  const change = (state: VolumeState): VolumeState | undefined =>
    state.epoch === status.epoch && !state.handover && !state.trashedAt
      ? withReadiness(state, held.parts.nodeName, readiness)
      : undefined
  if (change(status)) await held.update(change)
}

export async function dropKeptCopy(held: HeldState): Promise<void> {
  if (held.record?.isNewMirror && held.layer?.progress === 'complete') await held.image.note({ isNewMirror: undefined })
  const kept = keptCopyOf(held)
  if (kept && held.record && !held.record.isNewMirror) await held.parts.images.remove(kept)
}

export class ReplicaMode {
  #stalledSinceMs: number | undefined
  #failure: { retryAtMs: number; request: string | undefined } | undefined
  #retries = new Backoff({ firstMs: 600_000, maxMs: maxRetryMs })

  constructor(private readonly held: HeldState) {}

  /** Says whether this copy could become the mirror. Returns false while it waits for the primary. */
  async offer(): Promise<number | false | undefined> {
    const { held } = this
    const { spec, status } = held.volume
    if (!spec.prefersMirror || status.mirror || held.role !== 'copy' || !held.record) return
    if (!this.#failure && status.mirrorReadiness?.[held.parts.nodeName] === 'failed') {
      this.#retries = new Backoff({ firstMs: retryAfterRestartMs, maxMs: maxRetryMs })
      this.#failure = { retryAtMs: performance.now() + this.#retries.nextMs(), request: status.observedMirrorRequest }
    }
    const failure = this.#failure?.request === spec.mirrorRequest ? this.#failure : undefined
    const waitMs = failure ? failure.retryAtMs - performance.now() : 0
    const readiness = waitMs > 0 ? 'failed' : await this.#readiness()
    const isNewOffer = readiness === 'ready' && status.mirrorReadiness?.[held.parts.nodeName] !== readiness
    // A primary whose disk has gone back in time needs this copy.
    if (isNewOffer && !isPrimaryChecked(status, await held.askOthers())) return false
    await publishReadiness(held, readiness)
    return waitMs > 0 ? waitMs : undefined
  }

  /** Gives up a mirror that cannot work on this node. A current mirror stays, because it can still take over without loss. */
  async review(): Promise<Requeue> {
    const { held } = this
    const { spec, status } = held.volume
    const isOpen =
      spec.mode === 'copied' && held.role === 'mirror' && status.populated && !status.trashedAt && !trustsPeer(status)
    const isNew = isOpen && (!held.layer || held.record?.isNewMirror)
    const isStalled = isNew && (held.layer?.progress ?? 'none') === 'none'
    this.#stalledSinceMs = isStalled ? (this.#stalledSinceMs ?? performance.now()) : undefined
    if (isOpen && held.record?.uncheckedEpoch === undefined && (await held.layer?.isMissing()))
      return this.#giveUp(status, 'it cannot use DRBD; see skein check')
    const isBlocked = isOpen && !isNew && held.record?.uncheckedEpoch === undefined && held.layer?.isBlocked
    if (!isBlocked && performance.now() - (this.#stalledSinceMs ?? Infinity) < connectMs)
      return isNew ? checkMs : undefined
    await this.#giveUp(
      status,
      `it has not connected to ${status.primary}; check its free space and TCP ports 29000-29999`,
    )
    this.#failure = { retryAtMs: performance.now() + this.#retries.nextMs(), request: spec.mirrorRequest }
  }

  async #readiness(): Promise<MirrorReadiness | undefined> {
    const { held } = this
    if (await held.lacksDrbd()) return undefined
    if (await mayHoldUniqueData(held)) return 'has-snapshots'
    // A former primary learns only from its successor whether its last writes must be kept.
    if (held.record?.uncheckedEpoch !== undefined || held.hooks?.some((hooks) => hooks.mayRetire?.() === false))
      return undefined
    return (held.parts.freeBytes?.() ?? Infinity) < imageBytesFor(held.volume.spec.sizeBytes) ? 'no-room' : 'ready'
  }

  async #giveUp({ epoch }: VolumeState, reason: string): Promise<void> {
    const { held } = this
    const { nodeName } = held.parts
    await held.update((state) =>
      state.epoch === epoch && state.mirror?.peer === nodeName && !trustsPeer(state) ? withoutMirror(state) : undefined,
    )
    if (held.role === 'copy')
      held.event('Warning', 'MirrorUnavailable', `Node ${nodeName} holds a copy instead of a mirror, because ${reason}`)
  }
}
