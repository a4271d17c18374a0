import { existsSync, lstatSync } from 'node:fs'
import { mkdir, readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { KeyedMutex } from '../../../../../../mesh/concurrency/keyed-mutex.ts'
import { syncDirectory } from '../../../../../../mesh/file/atomic-file.ts'
import { removeDurably } from '../../../../../../mesh/identity/private-file.ts'
import { OwnDirectory } from '../../../../../../mesh/removal/own-directory.ts'
import { BtrfsImage } from '../btrfs/btrfs-image.ts'
import { Ext4Image } from '../ext4/ext4-image.ts'
import {
  type Image,
  type ImageHost,
  type ImageRecord,
  type ImageStore,
  isDiverged,
  isUserSnapshot,
  type NewImage,
} from '../image.ts'
import { checkedName, imageFileIn } from '../image-file.ts'
import { releaseImages } from '../loop.ts'
import { succeeds } from '../program.ts'
import { readRecord, writeRecord } from '../record.ts'

/**
 * A node's images, each in a folder `VOLUME.SERIAL` that is never renamed. If a crash leaves two finished images of one
 * volume, the higher serial number counts and the other becomes an orphan.
 */
export class DiskImageStore implements ImageStore {
  readonly unreadable = new Map<string, string>()
  readonly #images = new Map<string, Image>()
  readonly #unreadableFolders = new Map<string, string>()
  readonly #mutex = new KeyedMutex()
  #serial = 0

  private constructor(
    private readonly directory: OwnDirectory | undefined,
    readonly host: ImageHost,
  ) {}

  /** Deletes what a crash left unfinished. Mounts nothing. */
  static async open(directory: string, host: ImageHost): Promise<DiskImageStore> {
    const isDiskAbsent = !existsSync(directory) && lstatSync(directory, { throwIfNoEntry: false })?.isSymbolicLink()
    if (isDiskAbsent) return new DiskImageStore(undefined, host)
    await mkdir(dirname(directory), { recursive: true, mode: 0o750 })
    await mkdir(directory, { recursive: true, mode: 0o700 })
    const store = new DiskImageStore(new OwnDirectory(directory), host)
    const names = (await readdir(directory)).filter((name) => serialOf(name) > 0)
    for (const name of names.sort((a, b) => serialOf(a) - serialOf(b))) await store.#load(name)
    return store
  }

  get isAvailable(): boolean {
    return this.directory !== undefined
  }

  private get own(): OwnDirectory {
    if (this.directory) return this.directory
    throw new Error('the disk of --replica-dir is absent; mount it, and restart Skein')
  }

  list(): Image[] {
    return [...this.#images.values()]
  }

  get(volume: string): Image | undefined {
    return this.#images.get(volume)
  }

  create(wanted: NewImage): Promise<Image> {
    const { volume } = wanted
    return this.#mutex.run(volume, async () => {
      if (this.unreadable.has(volume)) throw new Error(this.unreadable.get(volume))
      if (this.#images.has(volume)) throw new Error(`this node already has an image of ${volume}`)
      return this.#build({ ...wanted, format: wanted.filesystem ? 3 : 1 }, async () => {})
    })
  }

  async remove(volume: string): Promise<void> {
    const image = this.#images.get(volume)
    await image?.close()
    const folder = image?.directory ?? this.#unreadableFolders.get(volume)
    if (folder) await this.#delete(folder)
    for (const map of [this.#images, this.unreadable, this.#unreadableFolders]) map.delete(volume)
  }

  async setAside(volume: string): Promise<void> {
    const image = this.#images.get(volume)
    if (!image) return
    await image.close()
    await this.#keepAsOrphan(image)
    this.#images.delete(volume)
  }

  async putBack(orphan: string, volume: string): Promise<void> {
    const image = this.#images.get(orphan)
    if (!image || this.#images.has(volume) || this.unreadable.has(volume))
      throw new Error(`${orphan} cannot become the image of ${volume}`)
    await image.note({ volume, keptFor: undefined })
    this.#images.delete(orphan)
    this.#images.set(volume, image)
  }

  replace(volume: string, fill: (second: Image) => Promise<void>): Promise<Image> {
    return this.#mutex.run(volume, async () => {
      const first = this.#images.get(volume)
      if (!first) throw new Error(`this node has no image of ${volume}`)
      const { format, mode, filesystem, claim, sizeBytes, epoch, notes, primaryEpoch } = first.record
      const record = { format, volume, mode, filesystem, claim, sizeBytes, epoch, notes }
      const second = await this.#build(record, async (image) => {
        await image.mount()
        await fill(image)
        const now = first.record
        if (this.#images.get(volume) !== first || now.isLayered || (now.primaryEpoch ?? 0) > (primaryEpoch ?? 0)) {
          throw new Error(`this node's role for ${volume} changed during the transfer`)
        }
        await image.note({ epoch: Math.max(now.epoch, image.record.epoch) })
      })
      // An image that cannot be read may hold anything.
      if (await holdsMoreThan(first, second).catch(() => true)) await this.#keepAsOrphan(first)
      else await this.#discard(first)
      return second
    })
  }

  async #build(record: ImageRecord, fill: (image: Image) => Promise<void>): Promise<Image> {
    // Otherwise the folder would be created on the disk below the mount point.
    if (!existsSync(this.own.path)) throw new Error(`${this.own.path} is missing; mount its disk, and restart Skein`)
    const folder = join(this.own.path, `${checkedName(record.volume)}.${++this.#serial}`)
    const image = this.#imageIn(folder, { ...record, isUnfinished: true })
    try {
      await writeRecord(folder, image.record)
      await image.enlarge(record.sizeBytes)
      for (const parent of [folder, this.own.path, dirname(this.own.path)]) await syncDirectory(parent)
      await fill(image)
      await image.note({ isUnfinished: undefined })
    } catch (error) {
      if (existsSync(folder)) await this.#discard(image)
      throw error
    }
    this.#images.set(record.volume, image)
    return image
  }

  async #load(name: string): Promise<void> {
    const folder = join(this.own.path, name)
    this.#serial = serialOf(name)
    if (!existsSync(imageFileIn(folder))) return
    const record = await readRecord(folder).catch((error: Error) => {
      const volume = name.slice(0, name.lastIndexOf('.'))
      this.unreadable.set(volume, `the record in ${folder} cannot be read, so the image is not used: ${error.message}`)
      this.#unreadableFolders.set(volume, folder)
    })
    if (!record) return
    if (record.isUnfinished) return this.#discard(this.#imageIn(folder, record))
    const replaced = this.#images.get(record.volume)
    if (replaced) await this.#keepAsOrphan(replaced)
    this.#images.set(record.volume, this.#imageIn(folder, record))
  }

  #imageIn(folder: string, record: ImageRecord): Ext4Image | BtrfsImage {
    return new (record.filesystem ? Ext4Image : BtrfsImage)(folder, record, this.host)
  }

  async #discard(image: Image): Promise<void> {
    // What is still in use is unmounted lazily.
    await succeeds(image.close())
    await this.#delete(image.directory)
  }

  async #keepAsOrphan(image: Image): Promise<void> {
    await image.note({ volume: basename(image.directory) })
    this.#images.set(image.record.volume, image)
  }

  /** The image file goes first: a folder without it is ignored, whereas an image without a record is reported as damaged. */
  async #delete(folder: string): Promise<void> {
    await releaseImages(folder)
    await removeDurably(imageFileIn(folder))
    await this.own.remove(folder)
  }
}

const serialOf = (folder: string): number => Number(folder.slice(folder.lastIndexOf('.') + 1))

async function holdsMoreThan(first: Image, second: Image): Promise<boolean> {
  await first.mount()
  const kept = new Set((await second.snapshots()).map(({ name }) => name))
  const others = (await first.snapshots()).filter(({ name }) => !kept.has(name))
  return first.hasData() || others.some((snapshot) => isDiverged(snapshot) || isUserSnapshot(snapshot))
}
