/** The model of volume images. Their content is a set of the client's writes. */

import type { Freshness } from '../../../../data/volumes/copy/lag.ts'
import type { Version } from '../../../../data/volumes/decision/lineage.ts'
import type { Image, ImageRecord, NewImage } from '../../../../data/volumes/image/image.ts'
import { mirroredBytesFor } from '../../../../data/volumes/image/image-file.ts'
import { MirrorModel } from '../../../../data/volumes/test/simulator/mirror-model.ts'
import type { Writes } from '../../../../data/volumes/test/simulator/world.ts'
import type { Server } from './server.ts'

export class MemoryImage implements Partial<Image> {
  readonly directory = '/nonexistent'
  readonly dataPath = 'data'
  readonly mirror = new MirrorModel()
  isMounted = false
  /** The mirror below the mount has been closed, so all I/O fails. */
  isBroken = false
  /** The size of the loop device above the mirror. */
  deviceBytes = 0
  #hasData = false
  newest: { version: Version; writes: Writes; freshness?: Freshness } | undefined

  constructor(
    public record: ImageRecord,
    private readonly server: Server,
  ) {
    this.mirror.fileBytes = mirroredBytesFor(record)
  }

  /** The writable subvolume. It is the same with and without a mirror. */
  get data(): Writes | undefined {
    const { data } = this.mirror
    return this.#hasData || data ? data : undefined
  }

  set data(writes: Writes | undefined) {
    this.#hasData = writes !== undefined
    this.mirror.data = writes ?? 0n
  }

  /** Returns the function that takes the disk back to this moment. Call that while the server is off. */
  save(): () => void {
    const [{ record, newest }, { header, data, marked }] = [this, this.mirror]
    return () => {
      Object.assign(this, { record, newest })
      Object.assign(this.mirror, { header, data, marked })
    }
  }

  async note(change: Partial<ImageRecord>): Promise<void> {
    if (change.epoch! < this.record.epoch) throw new Error('the epoch must not decrease')
    const next = (): ImageRecord => ({ ...this.record, ...change, notes: { ...this.record.notes, ...change.notes } })
    if (!Bun.deepEquals(next(), this.record))
      await this.server.images.write(() => Object.assign(this, { record: next() }))
  }

  async mount(device?: string): Promise<void> {
    const { server } = this
    if (this.isMounted) return
    if (this.record.isLayered ? !device : this.mirror.role) server.world.fail('no mount beside a mirror', server.name)
    if (device && this.mirror.role !== 'primary') throw new Error('EIO: i/o error')
    this.record = { ...this.record, isFormatted: true }
    this.isMounted = true
    this.isBroken = false
  }

  async unmount(): Promise<void> {
    while (this.server.mirror.isHolding) await Bun.sleep(500)
    this.isMounted = false
  }

  async createData(snapshot?: string): Promise<void> {
    this.data = snapshot ? this.newest!.writes : 0n
  }

  allocate(sizeBytes: number): Promise<void> {
    this.mirror.fileBytes = mirroredBytesFor({ ...this.record, sizeBytes })
    return this.note({ sizeBytes })
  }

  hasData = (): boolean => this.record.isLayered || this.data !== undefined
  fault = () => undefined
  close = () => this.unmount()
  reserve = () => this.note({ isShelved: undefined })
  resize = async (sizeBytes: number) =>
    !this.record.isLayered || this.deviceBytes >= mirroredBytesFor({ ...this.record, sizeBytes })
  snapshots = async () => []
  usage = async () => ({ usedBytes: 0, spareBytes: this.record.sizeBytes })
  diskUsage = async () => ({ fileBytes: this.mirror.fileBytes, allocatedBytes: this.mirror.fileBytes })
}

export class MemoryImages extends Map<string, MemoryImage> {
  readonly unreadable = new Map<string, string>()
  readonly #kept = new Map<string, MemoryImage>()
  /** The images that were set aside as diverged. */
  readonly diverged: MemoryImage[] = []

  constructor(private readonly server: Server) {
    super()
  }

  /** The image of the shop's only volume. */
  get own(): MemoryImage | undefined {
    return this.values().next().value
  }

  /** Asked before and after each write. */
  losesPower = (): boolean => false
  list = (): MemoryImage[] => [...this.values(), ...this.#kept.values()]
  create = (image: NewImage) =>
    this.write(() => this.set(image.volume, new MemoryImage({ format: 1, ...image }, this.server)))
  remove = (volume: string) => this.write(() => this.#take(volume) ?? this.#kept.delete(volume))
  setAside = (volume: string) =>
    this.write(() => {
      const image = this.#take(volume)!
      image.record = { ...image.record, volume: `${volume}.1` }
      if (image.record.keptFor) this.#kept.set(image.record.volume, image)
      else this.diverged.push(image)
    })
  putBack = (orphan: string, volume: string) =>
    this.write(() => {
      const image = this.#kept.get(orphan)!
      this.#kept.delete(orphan)
      image.record = { ...image.record, volume, keptFor: undefined }
      this.set(volume, image)
    })

  async write(change: () => unknown): Promise<void> {
    if (this.losesPower()) await new Promise(() => {})
    change()
    if (this.losesPower()) await new Promise(() => {})
  }

  #take(volume: string): MemoryImage | undefined {
    const image = this.get(volume)
    if (image?.mirror.role) this.server.world.fail('no open image is taken away', this.server.name)
    this.delete(volume)
    return image
  }
}
