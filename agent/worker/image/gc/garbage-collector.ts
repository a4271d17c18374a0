import { readFile, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { msUntilNextSweep, sweepMs } from '../../../../mesh/clock/interval-boundary.ts'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { PodRuntimeState, PodWorkerState } from '../../model/state.ts'
import { allContainers, imageVolumes } from '../../model/state.ts'
import type { NodeLimits } from '../../node/flags.ts'
import { readImageArchive } from '../../oci/archive.ts'
import type { RuntimeConnection } from '../../runtime/connection.ts'
import { runtimeMessage } from '../../runtime/connection.ts'
import type { Image } from '../../runtime/generated/cri/api_pb.ts'
import type { ImageMounts } from '../image-mounts.ts'
import type { IntegrityOptions } from '../integrity/image-integrity.ts'
import { ImageIntegrity } from '../integrity/image-integrity.ts'
import { fullName, type ListedImage, selectImages } from '../listing.ts'
import { repositoryOf } from '../pull-access.ts'
import { imagesToFree, imagesToRemove, type KnownImage, rollbackImages } from './policy.ts'

const call = { timeoutMs: 60_000 }

export interface ImageGcOptions extends Omit<IntegrityOptions, 'mounts' | 'signal'> {
  limits?: NodeLimits
  connection: RuntimeConnection
  pods(): { pod: Pod; runtime: PodRuntimeState; memory: PodWorkerState }[]
  /** The images of the neighbours' pods. They are kept except under disk pressure. */
  prefetched?(): { image: string }[]
  /** Whether an image was imported. It is kept while unused, until its tag moves to another image. */
  isKept(id: string): boolean
  /** Whether an imported image is meant to have no tag. */
  isImportedByDigest?(id: string): boolean
  discardPartialPulls?(): Promise<void>
  removed?(): Promise<void> | undefined
  /** Absent if this node does not verify image files. */
  mounts?: ImageMounts
}

const fullNames = (containers: readonly { image?: string }[]) => containers.map(({ image = '' }) => fullName(image))
const namesOf = ({ repoTags, repoDigests }: Image) => [...repoTags, ...repoDigests]
const idsOf = (images: readonly Image[], names: readonly string[]) =>
  images.filter((image) => namesOf(image).some((name) => names.includes(name))).map(({ id }) => id)

/** Removes images that no pod uses when the disk fills, or when they are damaged. */
export class ImageGarbageCollector {
  readonly integrity: ImageIntegrity | undefined
  /** Images removed since the agent started, automatically or by command. */
  removedCount = 0
  /** The size of the unused images that the last collection has left. */
  spareBytes = 0
  readonly #options: ImageGcOptions
  readonly #stopping = new AbortController()
  #known = new Map<string, KnownImage>()
  /** When each image was last used, as recorded before the agent restarted. */
  #usedBefore: Record<string, number> | undefined
  #savedUse = ''
  /** One for each job: freeing a full disk must not wait for a file from another site. */
  readonly #reconcilers = (['collect', 'verify'] as const).map(
    (job) =>
      new Reconciler({
        reconcile: () => this[job]().then(msUntilNextSweep),
        failed: (error) =>
          this.#options.log.debug('a periodic image check failed', { job, error: runtimeMessage(error) }),
        retry: sweepMs,
      }),
  )

  constructor(options: ImageGcOptions) {
    this.#options = options
    const { mounts } = options
    this.integrity = mounts && new ImageIntegrity({ ...options, mounts, signal: this.#stopping.signal })
  }

  start(): void {
    for (const reconciler of this.#reconcilers) reconciler.wakeAfter(sweepMs)
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await Promise.all(this.#reconcilers.map((reconciler) => reconciler.stop()))
  }

  /** Runs one collection. With `isShort` (disk pressure), removes every removable image. Returns the removed bytes. */
  async collect({ isShort = false, neededBytes = 0 } = {}): Promise<number> {
    const { dataDirectory, clock, pods, isKept } = this.#options
    const { images, inUse } = await this.#list()
    await this.#note(images, inUse)
    const wanted = fullNames(pods().flatMap(({ pod }) => [...allContainers(pod), ...imageVolumes(pod)]))
    const known = [...this.#known.values()]
    // A pod may name a superseded image by its digest.
    const named = this.#namedByPods(images).filter((id) => this.#known.get(id)?.isSuperseded)
    if (!isShort) named.push(...idsOf(images, fullNames(this.#options.prefetched?.() ?? [])))
    const staying = inUse.union(rollbackImages(known, inUse, wanted.map(repositoryOf))).union(new Set(named))
    const { blocks, bavail, bsize } = await statfs(dataDirectory)
    const disk = { capacityBytes: blocks * bsize, availableBytes: bavail * bsize }
    if (isShort || disk.availableBytes < disk.capacityBytes / 20) await this.#options.discardPartialPulls?.()
    const excess = imagesToRemove(known, staying, disk, clock.nowMs(), isShort, this.#options.limits)
    let [removedBytes, spareBytes] = [0, 0]
    for (const { id, sizeBytes, isSuperseded } of imagesToFree(known, staying, clock.nowMs(), Infinity)) {
      // It may have been imported again meanwhile.
      if (isSuperseded && (await this.#hasTag(id))) continue
      if (excess.includes(id) || removedBytes < neededBytes) {
        await this.#remove(id, 'the disk is nearly full')
        removedBytes += sizeBytes
      } else spareBytes += sizeBytes
    }
    this.spareBytes = spareBytes
    await this.#removeDamaged(
      images.map(({ id }) => id).filter((id) => !isKept(id)),
      inUse,
    )
    return removedBytes
  }

  /** See ImageIntegrity. */
  async verify(): Promise<void> {
    if (this.integrity === undefined) return
    const { images } = await this.#options.connection.images.listImages({}, call)
    const failing = this.#options.pods().flatMap(({ pod, runtime, memory }) => {
      // A program truncated to an empty file may exit with status 0.
      const ended = runtime.containers.filter(
        ({ state, exitCode, attempt }) => state === 'exited' && (exitCode !== 0 || attempt > 1),
      )
      const failed = allContainers(pod).filter(
        ({ name }) => memory.failures.has(name) || ended.some((one) => one.name === name),
      )
      return failed.length > 0 ? [...failed, ...imageVolumes(pod)] : []
    })
    await this.integrity.look(
      images.filter(({ pinned }) => !pinned),
      new Set(idsOf(images, fullNames(failing))),
    )
  }

  async list(): Promise<ListedImage[]> {
    const { images, inUse } = await this.#list()
    const used = inUse.union(new Set(this.#namedByPods(images)))
    const listed = images.map(({ id, repoTags, repoDigests, size, pinned }): ListedImage => {
      const source = pinned ? 'system' : this.#options.isKept(id) ? 'imported' : 'pulled'
      return { id, tags: repoTags, digests: repoDigests, sizeBytes: Number(size), source, inUse: used.has(id) }
    })
    const nameOf = ({ tags, digests, id }: ListedImage) => tags[0] ?? digests[0] ?? id
    return listed.sort((a, b) => nameOf(a).localeCompare(nameOf(b)))
  }

  /** See `selectImages`. Removes nothing if any selected image must be kept. */
  async remove(names: readonly string[], untagged: boolean): Promise<ListedImage[]> {
    const chosen = selectImages(await this.list(), names, untagged)
    for (const { id } of chosen) await this.#remove(id, 'by skein images remove')
    return chosen
  }

  /**
   * Frees space, because imports can fill a disk between periodic collections, and removes damaged copies of the
   * archive's images.
   */
  async beforeImport(archive: string): Promise<void> {
    await this.collect().catch((error: unknown) => {
      this.#options.log.warn('unused images could not be removed', { error: runtimeMessage(error) })
    })
    // The runtime does not unpack a layer that it already has, even a damaged one.
    if (!this.integrity?.warnings.length) return
    const names = (await readImageArchive(archive)).map(({ name }) => name)
    const { images, inUse } = await this.#list()
    await this.#removeDamaged(idsOf(images, names), inUse)
  }

  async #list(): Promise<{ images: Image[]; inUse: Set<string> }> {
    const { connection, pods } = this.#options
    const [{ images }, { containers }] = await Promise.all([
      connection.images.listImages({}, call),
      connection.runtime.listContainers({}, call),
    ])
    const volumes = fullNames(pods().flatMap(({ pod, memory }) => (memory.released ? [] : imageVolumes(pod))))
    return {
      images,
      inUse: new Set([
        ...containers.flatMap(({ imageRef, imageId }) => [imageRef, imageId]),
        ...idsOf(images, volumes),
      ]),
    }
  }

  /** Ids of the images that pods of this node name, or have resolved a name to, whether or not they have a container yet. */
  #namedByPods(images: readonly Image[]): string[] {
    return this.#options
      .pods()
      .flatMap(({ pod, memory }) => [
        ...idsOf(images, fullNames([...allContainers(pod), ...imageVolumes(pod)])),
        ...[...memory.images.values()].flatMap((image) => (image.state === 'ready' ? image.imageRef : [])),
      ])
  }

  async #hasTag(id: string): Promise<boolean> {
    const { image } = await this.#options.connection.images.imageStatus({ image: { image: id } }, call)
    return image !== undefined && image.repoTags.length > 0
  }

  async #note(images: readonly Image[], inUse: ReadonlySet<string>): Promise<void> {
    const { dataDirectory, clock, isKept, isImportedByDigest } = this.#options
    const file = join(dataDirectory, 'image-use.json')
    this.#usedBefore ??= await readFile(file, 'utf8')
      .then(JSON.parse)
      .catch(() => ({}))
    const nowMs = clock.nowMs()
    const tagged = new Set(images.flatMap(({ repoTags }) => repoTags.map(repositoryOf)))
    const known = images.map((image): KnownImage => {
      const { id, size, pinned, repoTags } = image
      const repositories = namesOf(image).map(repositoryOf)
      // Earlier releases did not record imports by digest: a tag in the same repository shows that there is a successor.
      const hasSuccessor = repositories.length === 0 || repositories.some((name) => tagged.has(name))
      const isSuperseded = isKept(id) && repoTags.length === 0 && hasSuccessor && !isImportedByDigest?.(id)
      const { firstSeenMs = nowMs, lastUsedMs = this.#usedBefore?.[id] ?? 0 } = this.#known.get(id) ?? {}
      const times = { firstSeenMs, lastUsedMs: inUse.has(id) ? nowMs : lastUsedMs }
      return {
        id,
        sizeBytes: Number(size),
        pinned: pinned || (isKept(id) && !isSuperseded),
        isSuperseded,
        repositories,
        ...times,
      }
    })
    this.#known = new Map(known.map((image) => [image.id, image]))
    // Only the order matters, and it does not change while the same images are in use.
    const use = [...inUse].sort().join()
    if (use === this.#savedUse) return
    try {
      const lastUses = Object.fromEntries(known.map(({ id, lastUsedMs }) => [id, lastUsedMs]))
      // Losing the file only changes which unused image is removed first.
      await writeAtomically(file, JSON.stringify(lastUses), { sync: 'none' })
      this.#savedUse = use
    } catch {
      // The disk is full; the next collection retries the write.
    }
  }

  async #removeDamaged(ids: readonly string[], inUse: ReadonlySet<string>): Promise<void> {
    for (const id of ids) if (this.integrity?.isDamaged(id) && !inUse.has(id)) await this.#remove(id, 'it is damaged')
  }

  async #remove(id: string, why: string): Promise<void> {
    await this.#options.connection.images.removeImage({ image: { image: id } }, call)
    this.integrity?.forget(id)
    this.removedCount++
    await this.#options.removed?.()
    this.#options.log.info(`unused image removed, ${why}`, { image: id })
  }
}
