import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../../../api/client/client.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import { backoffMs } from '../../../../mesh/clock/backoff.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { BulkTransfers } from '../../../framework/bulk/bulk-transfers.ts'
import { findImage, fullName } from '../../../worker/image/listing.ts'
import { fallbackText, OutsideHoursError } from '../../../worker/image/pull-errors.ts'
import type { PulledImage } from '../../../worker/image/pull-request.ts'
import type { Worker } from '../../../worker/worker-options.ts'
import type { ImageTask, TaskResult } from './rpc.ts'

const maxQueued = 100
const maxFailures = 10
const retryBackoff = { firstMs: 30_000, maxMs: 30 * 60_000 }

type Pull = NonNullable<ImageTask['pull']>

export interface TaskOptions {
  worker(): Worker
  client: Client
  bulk: BulkTransfers
  signal: AbortSignal
  log: Logger
}

/** This node's part of `skein images list`, `pull` and `remove`. */
export class ImageTasks {
  /** The pulls that wait for the site's hours, by image. They are lost when the agent restarts. */
  readonly queued = new Map<string, AbortController>()
  readonly #options: TaskOptions

  constructor(options: TaskOptions) {
    this.#options = options
  }

  /** Never rejects. */
  async run(task: ImageTask): Promise<TaskResult> {
    try {
      const worker = this.#options.worker()
      return await worker.withRuntime(() => this.#perform(worker, task))
    } catch (error) {
      if (task.pull && error instanceof OutsideHoursError) return this.#enqueue(task.pull)
      return { images: [], error: (error as Error).message }
    }
  }

  async #perform(worker: Worker, { pull, remove }: ImageTask): Promise<TaskResult> {
    if (pull) {
      const { id, isImported, fallbackReason } = await this.#pull(pull)
      if (!fallbackReason) this.#cancel(pull.image)
      const warning = fallbackReason && fallbackText(id, fallbackReason)
      return { images: [findImage(await worker.listImages(), pull.image) ?? []].flat(), isImported, warning }
    }
    const images = await worker.listImages()
    if (!remove) return { images }
    const present = remove.names.filter((name) => findImage(images, name))
    const removed = await worker.removeImages(present, remove.untagged ?? false)
    return { images: removed, cancelled: remove.names.filter((name) => this.#cancel(name)) }
  }

  async #pull({ image, secret, now }: Pull): Promise<PulledImage> {
    const { images, pullRecords } = this.#options.worker().imageParts
    const [namespace, name = ''] = secret?.split('/') ?? []
    const found = secret ? [await this.#options.client.resource(secrets, namespace).get(name)] : []
    const offers = pullRecords.offers(image, found)
    if (secret && offers.length === 0) throw new Error(`the Secret ${secret} has no credentials for ${image}`)
    const options = { checksTag: true, isBackground: !now }
    const pulled = await pullRecords.pullWithAny(image, offers, images, options)
    if (pulled.isRateLimited) throw new Error(fallbackText(pulled.id, pulled.fallbackReason!))
    return pulled
  }

  #enqueue(pull: Pull): TaskResult {
    const image = fullName(pull.image)
    this.#cancel(image)
    if (this.queued.size >= maxQueued) {
      return {
        images: [],
        error: `${maxQueued} pulls are already waiting for the site's hours: try later, or add --now`,
      }
    }
    const entry = new AbortController()
    const signal = AbortSignal.any([entry.signal, this.#options.signal])
    this.queued.set(image, entry)
    this.#pullInHours(pull, signal)
      .catch(({ message }: Error) => {
        if (!entry.signal.aborted) this.#options.log.warn('a queued pull was given up', { image, error: message })
      })
      .finally(() => entry.signal.aborted || this.queued.delete(image))
    return { images: [], isQueued: true }
  }

  /** Returns whether the image was queued. A download that has begun continues. */
  #cancel(image: string): boolean {
    this.queued.get(fullName(image))?.abort()
    return this.queued.delete(fullName(image))
  }

  async #pullInHours(pull: Pull, signal: AbortSignal): Promise<void> {
    const { bulk } = this.#options
    for (let failures = 0; ;) {
      await bulk.waitForHours(signal)
      signal.throwIfAborted()
      try {
        const { id, fallbackReason } = await this.#pull(pull)
        if (fallbackReason) throw new Error(fallbackText(id, fallbackReason))
        return
      } catch (error) {
        if (error instanceof OutsideHoursError) continue
        if (++failures === maxFailures) throw error
        await sleep(backoffMs(retryBackoff, failures), undefined, { signal })
      }
    }
  }
}
