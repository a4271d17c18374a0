import type { Informer } from '../../../../api/client/informer.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { backoffMs } from '../../../../mesh/clock/backoff.ts'
import type { BulkTransfers } from '../../../framework/bulk/bulk-transfers.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import type { Images } from '../images.ts'
import { OutsideHoursError } from '../pull-errors.ts'
import { NeighbourPods, type NeighbourPodsOptions } from './neighbour-pods.ts'
import { UpdatePuller, type UpdatePullerOptions } from './update-puller.ts'
import { type WantedImage, wantedImages } from './wanted-images.ts'
import { prefetchFailing } from './warnings.ts'

export interface PrefetcherOptions extends NeighbourPodsOptions, UpdatePullerOptions {
  images: Pick<Images, 'pull' | 'find'>
  ownPods: Informer<Pod>
  hasDiskSpace(): Promise<boolean>
  bulk?: BulkTransfers
}

interface Progress {
  /** When the image is next looked for on this node. */
  dueMs: number
  /** No pull starts before this time, unless the credentials differ from those of the last pull. */
  nextPullMs: number
  credentialHashes?: string
  failure?: { sinceMs: number; reason: string; isOfDisk: boolean }
  /** Pulls since the image was last found present. An image that disk pressure keeps removing backs off too. */
  pulls: number
  isPresent: boolean
  hasBeenPulled: boolean
}

const pullBackoff = { firstMs: 30_000, maxMs: 6 * 3600_000 }
/** Removal of an image and free disk space have no event. */
const recheckMs = 15 * 60_000
const recheckMissingMs = 30_000
const warnAfterMs = 5 * 60_000

/** Pulls the images of the site's other nodes, one at a time, so that their pods can move here while the site is cut off. */
export class ImagePrefetcher {
  readonly #options: PrefetcherOptions
  readonly #progress = new Map<string, Progress>()
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#next(),
    failed: ({ message }) => this.#options.log.debug('images were not prefetched', { error: message }),
    retry: 60_000,
  })
  /** It shares the watches, but does not wait for a prefetch. */
  readonly #updates: UpdatePuller
  #subscriptions: ((() => void) | undefined)[] = []
  #pods: NeighbourPods | undefined
  #wanted = new Map<string, WantedImage>()

  constructor(options: PrefetcherOptions) {
    this.#options = options
    this.#updates = new UpdatePuller(options, () => this.#pods!.waitingUpdates(options.ownPods.list()))
  }

  /** The images that garbage collection should keep. */
  get wanted(): WantedImage[] {
    return [...this.#wanted.values(), ...this.#updates.wanted]
  }

  get missingCount(): number {
    return new Set([...this.#wanted].flatMap(([key, { image }]) => (this.#progress.get(key)?.isPresent ? [] : image)))
      .size
  }

  /** At most one about prefetching for each namespace. */
  get warnings(): Warning[] {
    const nowMs = this.#options.clock.monotonicMs()
    const all = [...this.#wanted].flatMap(([key, { namespace, image }]) => {
      const failure = this.#progress.get(key)?.failure
      return failure && nowMs - failure.sinceMs >= warnAfterMs ? prefetchFailing(namespace, image, failure.reason) : []
    })
    return [...new Map(all.map((warning) => [warning.subject, warning])).values(), ...this.#updates.warnings]
  }

  start(): void {
    this.#pods = new NeighbourPods(this.#options, () => {
      this.#reconciler.wake()
      this.#updates.wake()
    })
    const { bulk, branch, ownPods } = this.#options
    const wakeUpdates = (): void => this.#updates.wake()
    ownPods.addHandler({ added: wakeUpdates, updated: wakeUpdates, deleted: wakeUpdates })
    const retryIf = (canPull: boolean): void => {
      if (!canPull) return
      for (const progress of this.#progress.values()) progress.dueMs = progress.nextPullMs = 0
      this.#reconciler.wake()
    }
    this.#subscriptions = [
      bulk?.onHoursChange(() => retryIf(bulk.isInHours)),
      branch?.onSwitch(() => retryIf(!branch.isOnBranch)),
    ]
  }

  async stop(): Promise<void> {
    this.#updates.stop()
    this.#pods?.stop()
    for (const unsubscribe of this.#subscriptions) unsubscribe?.()
    // Not awaited: a pull may take an hour, and ends with the connection to the runtime.
    void this.#reconciler.stop()
  }

  /** Handles one image, and returns the time until the next is due. */
  async #next(): Promise<number | undefined> {
    this.#wanted = wantedImages(this.#pods!.list())
    const nowMs = this.#options.clock.monotonicMs()
    for (const key of this.#progress.keys()) if (!this.#wanted.has(key)) this.#progress.delete(key)
    const all = [...this.#wanted].map(([key, wanted]) => {
      const initial = { dueMs: nowMs, nextPullMs: 0, pulls: 0, isPresent: false, hasBeenPulled: false }
      return { wanted, progress: this.#progress.getOrInsert(key, initial) }
    })
    // The longest wait comes first, so that slow failures do not keep other images from their turn.
    const [next] = all.sort((a, b) => a.progress.dueMs - b.progress.dueMs)
    if (next === undefined) return undefined
    const { wanted, progress } = next
    if (progress.dueMs > nowMs) return progress.dueMs - nowMs
    // An image or Secret that cannot be read must not hold up the other images.
    const isDone = await this.#ensure(wanted, progress).catch((error) => this.#fail(progress, runtimeMessage(error)))
    if (isDone) progress.failure = undefined
    progress.dueMs = this.#options.clock.monotonicMs() + (isDone ? recheckMs : recheckMissingMs)
    return 0
  }

  #fail(progress: Progress, reason: string, isOfDisk = false): false {
    progress.failure = { sinceMs: progress.failure?.sinceMs ?? this.#options.clock.monotonicMs(), reason, isOfDisk }
    return false
  }

  /** Returns whether the node now has the image. */
  async #ensure({ image, namespace, secretNames, runningId }: WantedImage, progress: Progress): Promise<boolean> {
    const { images, pullRecords, secrets, hasDiskSpace, pulled, log, clock } = this.#options
    const offers = pullRecords.offers(image, await secrets(namespace, secretNames))
    progress.isPresent = (await pullRecords.usable(image, offers)) !== undefined
    if (progress.isPresent && (!runningId || progress.hasBeenPulled || (await images.find(runningId)))) {
      progress.pulls = 0
      return true
    }
    if (!(await hasDiskSpace())) return this.#fail(progress, 'the disk is too full', true)
    if (progress.failure?.isOfDisk) progress.failure = undefined
    const credentialHashes = offers.map(({ proof }) => proof.hash).join()
    if (clock.monotonicMs() < progress.nextPullMs && credentialHashes === progress.credentialHashes) return false
    progress.credentialHashes = credentialHashes
    try {
      const options = { isBackground: true, checksTag: progress.isPresent }
      const { fallbackReason } = await pullRecords.pullWithAny(image, offers, images, options)
      progress.isPresent = progress.hasBeenPulled = true
      log.info("a neighbour's image was prefetched", { image, fallbackReason })
      pulled()
      return true
    } catch (error) {
      const isExpected = this.#reconciler.isStopped || error instanceof OutsideHoursError
      const level = progress.pulls === 0 && !isExpected ? 'warn' : 'debug'
      log[level]("a neighbour's image could not be prefetched", { image, namespace, error: runtimeMessage(error) })
      return isExpected ? false : this.#fail(progress, runtimeMessage(error))
    } finally {
      progress.nextPullMs = clock.monotonicMs() + backoffMs(pullBackoff, ++progress.pulls)
    }
  }
}
