import { randomUUID } from 'node:crypto'
import type { CallOptions } from '@connectrpc/connect'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { BulkTransfers } from '../../framework/bulk/bulk-transfers.ts'
import type { RunTransfer } from '../../framework/traffic-attribution.ts'
import type { ImageUser } from '../container-config/security-context.ts'
import { readImageArchive } from '../oci/archive.ts'
import { fileServerImage, fileServerImageName } from '../oci/file-server-image.ts'
import { helmImage, helmImageName } from '../oci/helm-image.ts'
import { formatReference, parseReference } from '../oci/reference.ts'
import type { ImageRegistry, ServedImage } from '../oci/registry.ts'
import { toolsImageName } from '../oci/tools-image.ts'
import { containerdHeaders, type RuntimeConnection, runtimeMessage } from '../runtime/connection.ts'
import type { Image } from '../runtime/generated/cri/api_pb.ts'
import type { Credentials } from './credentials.ts'
import { fullName } from './listing.ts'
import type { PullPacing } from './proxy/pull-pacing.ts'
import { DigestMismatchError, OutsideHoursError } from './pull-errors.ts'
import { PullLeases } from './pull-leases.ts'
import { type PullProgress, readPullProgress } from './pull-progress.ts'
import type { PulledImage, SharedImages } from './pull-request.ts'

const parallelPulls = 4
/** These have their own queue, so that they never keep a pod waiting. */
const parallelBackgroundPulls = 2
/** After this long, a pull gives way to waiting pulls. containerd itself cancels one that stalls for 5 minutes. */
const turnMs = 60 * 60 * 1000

export interface PresentImage {
  /** What containers are made from. */
  id: string
  user: ImageUser
  sizeBytes: number
}

export interface PullOptions {
  /** The tag may have moved, so the registry is asked even if a neighbour has imported an image of this name. */
  checksTag?: boolean
  /** No pod is waiting. The pull rejects with OutsideHoursError if it needs the uplink outside the site's hours. */
  isBackground?: boolean
  /** Why the registry must not be contacted. The pull fails with this text unless another node has imported the image. */
  refusal?: string
}

export interface ImageTransfers {
  runPull?: RunTransfer
  bulk?: BulkTransfers
  pacing?: PullPacing
  sharing?: SharedImages
  toolsImage?: () => ServedImage
  /** Called when the runtime has gained an image. */
  onAdded?(): void
}

/** A pull under way. */
export interface PullStatus {
  image: string
  sinceMs: number
  /** Undefined while it waits for its turn or for the registry, and while layers are unpacked. */
  progress?: PullProgress
}

declare module '../../framework/status.ts' {
  interface NodeStatus {
    /** Images that this node is pulling. */
    pulls?: PullStatus[]
  }
}

/** The runtime's images: looked up, pulled, imported from archives. */
export class Images {
  readonly leases: PullLeases
  readonly transfers: ImageTransfers
  #pause: PromiseWithResolvers<void> | undefined
  readonly #connection: RuntimeConnection
  /** Undefined with an external runtime. */
  readonly #registry: ImageRegistry | undefined
  readonly #log: Logger
  readonly #pulls = new Map<string, PullOptions & { image: string; sinceMs: number; done: Promise<PulledImage> }>()
  readonly #clock: Clock
  /** Under way, by the registry's host. */
  readonly #imports = new Map<string, Promise<void>>()
  readonly #room = new Semaphore(parallelPulls)
  readonly #backgroundRoom = new Semaphore(parallelBackgroundPulls)

  constructor(
    connection: RuntimeConnection,
    registry: ImageRegistry | undefined,
    clock: Clock,
    log: Logger,
    transfers: ImageTransfers = {},
  ) {
    this.leases = new PullLeases(connection)
    this.transfers = transfers
    this.#connection = connection
    this.#registry = registry
    this.#clock = clock
    this.#log = log
  }

  /**
   * Delays pulls and imports while images are absent for a repair. They would otherwise download those images, and drop
   * the records of who may use them.
   */
  pause(): void {
    this.#pause ??= Promise.withResolvers()
  }

  get isPaused(): boolean {
    return this.#pause !== undefined
  }

  resume(): void {
    this.#pause?.resolve()
    this.#pause = undefined
  }

  async resumed(): Promise<void> {
    while (this.#pause) await this.#pause.promise
  }

  /** Creates an image from blobs on this node, also during a pause. */
  async restore(image: ServedImage): Promise<void> {
    await this.#import(this.#registry!, { ...image, password: randomUUID() })
  }

  async find(name: string): Promise<PresentImage | undefined> {
    const { image } = await this.#connection.images.imageStatus({ image: { image: name } }, { timeoutMs: 15_000 })
    return image && present(image)
  }

  async list(): Promise<Image[]> {
    return (await this.#connection.images.listImages({}, { timeoutMs: 30_000 })).images
  }

  /** Calls for the same image with the same credentials share one pull. */
  pull(name: string, credentials?: Credentials, options: PullOptions = {}): Promise<PulledImage> {
    const key = JSON.stringify([name, credentials, options])
    const running = this.#pulls.get(key)
    if (running) return running.done
    const { runPull = (pull) => pull() } = this.transfers
    const done = (options.isBackground ? this.#backgroundRoom : this.#room)
      .run(() => runPull(() => this.#download(name, credentials, options)))
      .finally(() => this.#pulls.delete(key))
    this.#pulls.set(key, { ...options, image: name, sinceMs: this.#clock.nowMs(), done })
    return done
  }

  /** Pulls under way, and how far each is. */
  pulls(): Promise<PullStatus[]> {
    return Promise.all(
      [...this.#pulls.values()].map(async ({ image, sinceMs }) => {
        return { image, sinceMs, progress: await this.progressOf(image) }
      }),
    )
  }

  /** Undefined when it is not known, see PullStatus. */
  async progressOf(image: string): Promise<PullProgress | undefined> {
    // It is told to people only: a runtime that cannot say it may still pull.
    return readPullProgress(this.#connection, image).catch(() => undefined)
  }

  /** Frees the disk space of interrupted pulls, and of layers that are only kept for other nodes. */
  async discardDownloads(): Promise<void> {
    await this.transfers.sharing?.discardLayers().catch((error: unknown) => {
      this.#log.warn('the layers kept for other nodes were not removed', { error: runtimeMessage(error) })
    })
    await this.leases.discard()
  }

  async #download(name: string, auth: Credentials | undefined, options: PullOptions): Promise<PulledImage> {
    await this.resumed()
    if (name === helmImageName && this.#registry) return { id: await this.#import(this.#registry, await helmImage()) }
    if (name === fileServerImageName && this.#registry)
      return { id: await this.#import(this.#registry, fileServerImage()) }
    const { bulk, pacing, sharing, toolsImage } = this.transfers
    if (name === toolsImageName && toolsImage) return { id: await this.#import(this.#registry!, toolsImage()) }
    const turn = new AbortController()
    const { signal } = turn
    const timer = setInterval(() => {
      const urgent = [...this.#pulls.values()].filter(({ isBackground }) => !isBackground)
      if (!options.isBackground && urgent.length > parallelPulls)
        turn.abort(new Error('paused for other waiting pulls; it will resume'))
    }, turnMs)
    let unsubscribe: (() => void) | undefined
    const useUplink = () => {
      if (!bulk || !options.isBackground) return
      if (!bulk.isInHours) throw new OutsideHoursError()
      unsubscribe ??= bulk.onHoursChange(() => bulk.isInHours || turn.abort(new OutsideHoursError()))
    }
    const awaitRegistry = async () => {
      if (options.refusal) throw new Error(options.refusal)
      await pacing?.prepare()
      // During an import the runtime knows no other way to that host.
      const host = parseReference(name)?.host ?? ''
      while (this.#imports.has(host)) await this.#imports.get(host)
    }
    try {
      await pacing?.prepare()
      return await this.leases.run(name, async (headers) => {
        const pullFromRegistry = () => awaitRegistry().then(() => this.#ask(name, auth, { headers, signal }))
        if (!sharing) {
          useUplink()
          return { id: await pullFromRegistry() }
        }
        const unpack = (image: ServedImage) => this.#import(this.#registry!, { ...image, password: randomUUID() })
        const steps = { useUplink, awaitRegistry, pullFromRegistry, unpack }
        return sharing.pull({ ...options, ...steps, name: fullName(name), credentials: auth, headers, signal })
      })
    } catch (error) {
      throw signal.reason ?? error
    } finally {
      unsubscribe?.()
      clearInterval(timer)
    }
  }

  async #ask(name: string, auth: Credentials | undefined, options: CallOptions): Promise<string> {
    try {
      const request = { image: { image: name }, auth }
      const { imageRef } = await this.#connection.images.pullImage(request, options)
      this.transfers.onAdded?.()
      return imageRef
    } catch (error) {
      const message = runtimeMessage(error)
      throw (await this.#forgetDamaged(message)) ? new DigestMismatchError(message) : new Error(message)
    }
  }

  /** containerd keeps a download that has the wrong digest, and would resume it at the next pull. */
  async #forgetDamaged(message: string): Promise<boolean> {
    const ref = /failed commit on ref "([^"]+)"/.exec(message)?.[1]
    if (ref === undefined || !/unexpected commit (?:digest|size)/.test(message)) return false
    // What cannot be forgotten fails again, and says so.
    await this.#connection.content.abort({ ref }, { headers: containerdHeaders, timeoutMs: 5000 }).catch(() => {})
    return true
  }

  /**
   * Loads an OCI or docker archive into the runtime; the names of its images. Throws ArchiveError when the file is no
   * such archive.
   * @param isWanted given for the archives that are loaded at every start; false leaves an image out
   */
  async importArchive(file: string, isWanted?: (image: ServedImage) => Promise<boolean>): Promise<string[]> {
    const registry = this.#registry
    if (!registry) {
      throw new Error(
        'images cannot be imported into an external container runtime: use its own tools (ctr images import)',
      )
    }
    await this.resumed()
    const names: string[] = []
    for (const image of await readImageArchive(file)) {
      if (isWanted && !(await isWanted(image))) continue
      await this.#import(registry, image)
      await this.transfers.sharing?.imported(image, isWanted !== undefined)
      names.push(image.name)
      this.#log.info('image imported', { image: image.name, file })
    }
    return names
  }

  /** Images of one host one after the other. */
  async #import(registry: ImageRegistry, image: ServedImage): Promise<string> {
    const { host } = parseReference(image.name)!
    while (this.#imports.has(host)) await this.#imports.get(host)
    const imported = Promise.withResolvers<void>()
    this.#imports.set(host, imported.promise)
    registry.serve(image)
    try {
      const auth = image.password ? { username: 'skein', password: image.password } : undefined
      return await this.#ask(image.name, auth, { timeoutMs: turnMs })
    } finally {
      registry.withdraw(image.name)
      this.#imports.delete(host)
      imported.resolve()
    }
  }

  /** Whether an image of this name is there, whatever its defaults are written as. */
  async has(name: string): Promise<boolean> {
    const reference = parseReference(name)
    return reference !== undefined && (await this.find(formatReference(reference))) !== undefined
  }
}

function present(image: Image): PresentImage {
  const user: ImageUser = {}
  if (image.uid) user.uid = Number(image.uid.value)
  else if (image.username !== '') user.username = image.username
  return { id: image.id, user, sizeBytes: Number(image.size) }
}
