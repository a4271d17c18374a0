import { existsSync, statfsSync } from 'node:fs'
import { dirname } from 'node:path'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import type { Warning } from '../../framework/warning.ts'
import type { Images } from '../image/images.ts'
import type { ImageIntegrity } from '../image/integrity/image-integrity.ts'
import type { PullRecords } from '../image/pull-records.ts'
import { runtimeMessage } from '../runtime/connection.ts'
import { loadPauseImage, type OpenRuntime } from '../runtime/open-runtime.ts'
import type { DatabaseRepair } from './database-repair.ts'
import { type ImageRecord, ImageRecords, nameOfRecord, readRecords } from './image-records.ts'
import { hasLostLayers, isInUse, mendPause, removeWithContainers } from './lost-layers.ts'
import { packedLayers, restoreImages, saveImages, servedImages } from './saved-images.ts'
import { imagesNotRestored, runtimeRepaired, runtimeRepairFailed } from './warnings.ts'

/** Pods that keep failing cause a check this often at most. */
const checkPauseMs = 20_000

/** Images that were not restored are tried again once this much more of the disk is free. */
const retryBytes = 10 * 2 ** 20

export interface ImageRepairOptions {
  database: DatabaseRepair
  runtime: OpenRuntime
  images: Images
  pullRecords: PullRecords
  integrity: ImageIntegrity | undefined
  log: Logger
  /** Pods may be able to start now. */
  repaired(): void
}

/** Records the runtime's images, restores them after a rebuild, and unpacks again those that have lost files. */
export class ImageRepair {
  readonly #options: ImageRepairOptions
  readonly #stopping = new AbortController()
  /** Records must not be updated while images are absent for a repair. */
  readonly #turn = new Semaphore(1)
  #records: ImageRecords
  /** The names of the images that were not restored, by the directory that has their files. */
  readonly #kept = new Map<string, string[]>()
  readonly #suspects = new Set<string>()
  #isFirstRestore = true
  /** The runtime's directory was set aside since the last restore began. */
  #isSetAside = false
  #failure: string | undefined
  readonly #checker = new Reconciler({
    reconcile: async () => {
      const suspects = [...this.#suspects]
      await this.#turn.run(() => this.#repairAny(suspects))
      for (const id of suspects) this.#suspects.delete(id)
      this.#failure = undefined
    },
    failed: (error) => {
      this.#options.log.warn('images were not checked or repaired', { error: runtimeMessage(error) })
    },
    retry: { firstMs: checkPauseMs, maxMs: 300_000 },
    delaysWakeAfterFailure: true,
    cooldownMs: () => checkPauseMs,
  })

  #freeBytesAtRestore = 0
  readonly #retrier = new Reconciler({
    reconcile: async () => {
      if (![...this.#kept.keys()].some((directory) => existsSync(directory))) return undefined
      if (this.#freeBytes() < this.#freeBytesAtRestore + retryBytes) return checkPauseMs
      await this.restore()
      this.#options.repaired()
      return undefined
    },
    failed: (error) => this.#options.log.warn('the images were not restored', { error: runtimeMessage(error) }),
    retry: checkPauseMs,
  })

  constructor(options: ImageRepairOptions) {
    this.#options = options
    this.#records = new ImageRecords(options.database.root)
  }

  get warnings(): Warning[] {
    const { latest } = this.#options.database.repairs
    const kept = [...this.#kept].filter(([directory]) => existsSync(directory))
    return [
      ...(latest ? [runtimeRepaired(latest)] : []),
      ...(this.#failure ? [runtimeRepairFailed(this.#failure)] : []),
      ...kept.map(([directory, names]) => imagesNotRestored(directory, names)),
    ]
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Error('the worker was stopped'))
    await Promise.all([this.#checker.stop(), this.#retrier.stop()])
  }

  /** To be called before containerd's directory is set aside. Images stay paused until the next `restore`. */
  beforeSetAside(): void {
    this.#records = new ImageRecords(this.#options.database.root)
    this.#isSetAside = true
    this.#options.images.pause()
  }

  /** To be called after each start of containerd, before anything else uses its images. Rejects only after `stop`. */
  restore(): Promise<void> {
    return this.#turn.run(() => this.#restore())
  }

  /** Brings the records up to date. Never rejects: the next change of an image or the next start tries again. */
  record(): Promise<void> {
    return this.#turn.run(() => this.#record())
  }

  /** A container of this image has not started, or without an ID a sandbox. */
  suspect(id = ''): void {
    this.#suspects.add(id)
    this.#checker.wake()
  }

  /** The runtime does not unpack a layer that it believes to have. Throws if these images are still damaged. */
  verifyImported(names: readonly string[]): Promise<void> {
    return this.#turn.run(async () => {
      const { images, runtime } = this.#options
      const ids = async () => (await Promise.all(names.map((name) => images.find(name)))).map((image) => image?.id)
      await this.#record()
      await this.#repairAny((await ids()).filter((id) => id !== undefined))
      for (const [index, id] of (await ids()).entries()) {
        if (id === undefined || (await hasLostLayers(runtime, id)))
          throw new Error(`the image ${names[index]} lacks layers on this node: see skein status, and import it again`)
      }
    })
  }

  async #record(): Promise<void> {
    const { images, pullRecords, log } = this.#options
    try {
      await this.#records.update(await images.list(), (id) => pullRecords.isImported(id))
    } catch (error) {
      log.debug('the images were not recorded', { error: runtimeMessage(error) })
    }
  }

  async #restore(): Promise<void> {
    const { database, runtime, images, pullRecords, log } = this.#options
    const { signal } = this.#stopping
    const restoring = { root: database.root, images, log, signal, pauseDigest: runtime.pauseDigest }
    const saved = database.savedDirectories()
    // Read first, because restoring deletes the saved records.
    const known = [...saved, database.root].flatMap((root) => readRecords(root).records.map((one) => ({ root, one })))
    pullRecords.keep(known.flatMap(({ root, one }) => (root === database.root ? [] : one.id)))
    this.#isSetAside = false
    images.pause()
    try {
      this.#kept.clear()
      for (const directory of saved) {
        const kept = await restoreImages(directory, restoring, () => this.#adopt(known, directory)).catch(
          (error: unknown) => {
            signal.throwIfAborted()
            log.error('the images were not restored', { directory, error: runtimeMessage(error) })
            return known.flatMap(({ root, one }) => (root === directory && !one.isBuiltIn ? nameOfRecord(one) : []))
          },
        )
        if (kept) this.#kept.set(directory, kept)
      }
      await this.#adopt(known, database.root)
      await this.#keepUnknown(known.map(({ one }) => one.id))
    } catch (error) {
      signal.throwIfAborted()
      log.error('the imported images were not marked as such', { error: runtimeMessage(error) })
    } finally {
      // The pause makes containerd's next start restore the images again.
      if (!this.#isSetAside) images.resume()
    }
    await this.#record()
    if (this.#kept.size === 0) return
    this.#freeBytesAtRestore = this.#freeBytes()
    this.#retrier.wakeAfter(checkPauseMs)
  }

  #freeBytes(): number {
    const { bavail, bsize } = statfsSync(dirname(this.#options.database.root))
    return bavail * bsize
  }

  /** Marks imported images as such again, in case the lists of pulled and of shared images have lost them. */
  async #adopt(known: { root: string; one: ImageRecord }[], directory: string): Promise<void> {
    const { images, pullRecords } = this.#options
    for (const { root, one } of known) {
      if (root !== directory || !one.isImported || !(await images.find(one.id))) continue
      for (const image of servedImages(root, one)) {
        // The tag may have moved. An image that has lost its tag is not imported by its digest.
        if (!one.tags.includes(image.name) || (await images.find(image.name))?.id !== one.id) continue
        await pullRecords.imported([image.name])
        await images.transfers.sharing?.imported(image, true)
      }
    }
  }

  /** If nothing says any more where an image came from, it may be the only copy, and must not be collected. */
  async #keepUnknown(recordedIds: readonly string[]): Promise<void> {
    const { images, pullRecords } = this.#options
    if (!this.#isFirstRestore || !pullRecords.wasLost) return
    this.#isFirstRestore = false
    const unknown = (await images.list()).filter(({ id, pinned }) => !pinned && !recordedIds.includes(id))
    await pullRecords.imported(
      unknown.flatMap(({ repoTags, repoDigests }) => (repoTags.length > 0 ? repoTags : repoDigests)),
    )
  }

  /** Layers are shared, so one damaged suspect leads to a check of all images. */
  async #repairAny(suspects: readonly string[]): Promise<void> {
    const { database, runtime, integrity, log } = this.#options
    await this.#record()
    const { records } = readRecords(database.root)
    const isDamaged = async (record: ImageRecord): Promise<boolean> =>
      (await hasLostLayers(runtime, record.id)) ||
      // Without packed layers, removing the image would be worse than its damage.
      (integrity?.isDamaged(record.id) === true && (await packedLayers(database.root, record)) !== undefined)
    const damagedOf = async (all: ImageRecord[]): Promise<ImageRecord[]> => {
      const damaged: ImageRecord[] = []
      for (const record of all) if (await isDamaged(record)) damaged.push(record)
      return damaged
    }
    // A sandbox that exits at once shows only as a container that cannot start.
    const suspected = records.filter(({ id, isBuiltIn }) => isBuiltIn || suspects.includes(id))
    const damaged = await damagedOf(suspected)
    for (const record of suspected.filter((one) => one.isBuiltIn && !damaged.includes(one)))
      if (await mendPause(runtime, record)) log.warn('the pause image was damaged, and is restored')
    if (damaged.length === 0) return
    await this.#unpackAgain(await damagedOf(records)).catch((error: unknown) => {
      this.#failure = runtimeMessage(error)
      throw error
    })
  }

  async #unpackAgain(damaged: ImageRecord[]): Promise<void> {
    const { database, runtime, images, integrity, log, repaired } = this.#options
    const damage = `files of ${damaged.slice(0, 3).map(nameOfRecord).join(', ')} were lost`
    database.repairs.assertAllowed(damage)
    if (await isInUse(runtime.connection, damaged)) throw new Error(`${damage}: delete the running pods that use them`)
    await database.repairs.add(damage)
    log.error('unpacking damaged images again', { images: damaged.map(nameOfRecord).join(' ') })
    images.pause()
    try {
      await saveImages(database.root, database.nextSavedDirectory(), damaged)
      await removeWithContainers(runtime.connection, damaged)
      for (const { id } of damaged) integrity?.forget(id)
    } finally {
      await this.#restore()
    }
    await loadPauseImage(runtime)
    repaired()
  }
}
