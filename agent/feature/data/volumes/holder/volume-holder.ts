import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { Backoff } from '../../../../../mesh/clock/backoff.ts'
import { newestOf } from '../../../../control/volume-state/ownership.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { SetupError } from '../../../../worker/volume/driver/setup-error.ts'
import { mountRefusal, withDiskEpoch } from './decisions.ts'
import { allocate, applySize, reserve } from './growth.ts'
import { HeldState } from './held-state.ts'
import { follow, provideImage, retire } from './image-steps.ts'
import { PrimaryMode } from './primary-mode.ts'
import { announce, finishHandover, seal } from './primary-steps.ts'
import { dropKeptCopy, offerMirror } from './replica-mode.ts'
import type { HolderReport } from './report.ts'
import { ReportCache } from './report-cache.ts'
import { correctRestoredVolume, isWronglyTrashed, logNote, mayBeRolledBack, timelineNote } from './restored-cluster.ts'
import { checkFollower } from './start-check.ts'
import { closeInTrash, restsInTrash } from './trash.ts'

/** The first failures are often a wait for another node, and get no event. */
const quietFailures = 3

/** The reconciler of one volume on this node. It has no timer while the volume is as it should be. */
export class VolumeHolder extends HeldState {
  readonly reports = new ReportCache(this, () => this.#error)
  #error: string | undefined
  readonly #asPrimary = new PrimaryMode(this)
  #failures = 0
  #wasMountable = false
  #isClosedInTrash = false
  /** For steps that wait for another node, which does not announce its progress. */
  readonly #waiting = new Backoff({ firstMs: 500, maxMs: 300_000, factor: 1.5 })
  readonly #reconciler = new Reconciler({
    reconcile: () => this.exclusively(() => this.#run()),
    failed: ({ message }) => {
      if (message !== this.#error) this.log.warn('the volume is not ready; trying again', { error: message })
      if (++this.#failures === quietFailures + 1)
        this.event('Warning', 'VolumeFailed', `Node ${this.parts.nodeName}: ${message}`)
      this.#error = message
    },
    retry: { firstMs: 500, maxMs: 60_000 },
  })

  wake(): void {
    this.#reconciler.wake()
  }

  ownReport(): Promise<HolderReport[]> {
    return this.reports.fresh()
  }

  runNow(): Promise<void> {
    return this.#reconciler.runNow()
  }

  observe(seen: ReplicatedVolume): void {
    const volume = newestOf(this.stored, seen)
    if (volume === this.stored) return
    const wasPrimary = this.role === 'primary'
    this.stored = volume
    const isDeposed = wasPrimary && this.role !== 'primary'
    if (isDeposed || volume.status.trashedAt || volume.status.purged) this.populating?.abort()
    // The next run repeats it, and reports a failure.
    if (isDeposed) this.depose().catch(() => {})
    for (const hooks of this.hooks ?? []) hooks.volumeChanged?.()
    this.#waiting.reset()
    this.wake()
  }

  /** The directory that a pod may mount now. */
  mountPath(): string {
    const refusal = this.#refusal()
    if (!refusal) return this.image.dataPath
    this.#wasMountable = false
    if (this.#asPrimary.delaysMounts) this.wake()
    const error = this.role === 'primary' ? this.#error : undefined
    throw new SetupError(`volume ${this.name} cannot be mounted: ${error ?? refusal}`, error ? 'failed' : 'waiting')
  }

  /** Leaves the mounts and devices, which pods go on using. */
  async stop(): Promise<void> {
    this.populating?.abort()
    await Promise.all([this.#reconciler.stop(), this.stopHooks()])
    // The last run may have started them again.
    await this.stopHooks()
  }

  #refusal(): string | undefined {
    if (this.parts.isShuttingDown?.()) return 'the server is shutting down'
    return (
      mountRefusal(this.volume.status, this.parts.nodeName, this.record) ??
      (this.isPrimary && !this.#asPrimary.delaysMounts ? undefined : 'its image is being mounted')
    )
  }

  async #run(): Promise<Requeue> {
    const errors: unknown[] = []
    const delays: number[] = []
    /** A failed step does not hold up the others: a volume that cannot grow is still mounted and copied. */
    const attempt = async (step: () => unknown): Promise<boolean> => {
      try {
        const result = await step()
        if (typeof result === 'number') delays.push(result)
        if (result === false) delays.push(this.#waiting.nextMs())
        return true
      } catch (error) {
        errors.push(error)
        return false
      }
    }
    if (this.stored.status.purged) {
      if (this.record || this.parts.images.unreadable.has(this.name))
        await this.giveUp(isWronglyTrashed(this, this.stored.status) ? 'setAside' : 'remove')
    } else if (restsInTrash(this)) await attempt(async () => (this.#isClosedInTrash ||= await closeInTrash(this)))
    else await this.#steps(attempt)
    this.reports.expire()
    if (errors.length > 0) {
      if (delays.length > 0) this.#reconciler.wakeAfter(Math.min(...delays))
      throw errors[0]
    }
    this.#error = undefined
    this.#failures = 0
    return delays.length > 0 ? Math.min(...delays) : undefined
  }

  async #steps(attempt: (step: () => unknown) => Promise<boolean>): Promise<void> {
    this.#isClosedInTrash = false
    this.startHooks()
    let epoch: number | undefined
    let isUp = await attempt(async () => {
      epoch = await this.#bringUp()
    })
    if (isUp && this.record) {
      await attempt(() => applySize(this))
      this.servedEpoch = epoch
      isUp = await attempt(() => seal(this))
      const isMountable = !this.#refusal()
      if (isMountable && !this.#wasMountable) this.parts.users.retryMounts()
      this.#wasMountable = isMountable
    }
    for (const hooks of this.hooks ?? []) await attempt(() => hooks.reconcile?.())
    // The remaining steps need quorum or other nodes.
    if (this.volume !== this.stored) {
      await attempt(() => this.update((state) => withDiskEpoch(state, this.parts.nodeName, this.record)))
    }
    if (this.record && (isUp || this.isWaiting)) await attempt(() => correctRestoredVolume(this))
    if (!isUp) return
    for (const step of this.record ? [checkFollower, announce, finishHandover, allocate, dropKeptCopy] : [])
      await attempt(() => step(this))
    await attempt(() => (this.role === 'primary' ? this.#asPrimary.publish() : offerMirror(this)))
    if (this.role === 'retiring') await attempt(() => retire(this))
  }

  async #bringUp(): Promise<number | undefined> {
    const { role } = this
    const { spec, status } = this.volume
    const { epoch, primary, populated } = status
    if (role !== 'primary') {
      this.isWaiting = false
      await this.depose()
    }
    await provideImage(this)
    if (!this.record) return undefined
    if (mayBeRolledBack(this)) await this.layer?.distrust()
    await this.image.note({
      epoch,
      claim: spec.claim,
      ...timelineNote(this),
      ...logNote(this),
      ...(populated && { term: { epoch, primary } }),
    })
    await reserve(this)
    // The change has asked for another run.
    if (role !== this.role) return undefined
    if (role === 'primary') return this.#asPrimary.lead()
    await follow(this)
    return undefined
  }
}
