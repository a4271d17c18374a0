/** The model of volume images. Their content is a set of the client's writes. */
import type { Freshness } from '../../../../data/volumes/copy/lag.ts'
import type { Version } from '../../../../data/volumes/decision/lineage.ts'
import type { Image, ImageRecord, NewImage } from '../../../../data/volumes/image/image.ts'
import type { Writes } from '../../../../data/volumes/test/simulator/world.ts'
import { MirrorDevice } from './mirrors.ts'

export class MemoryImage implements Partial<Image> {
  readonly directory = '/nonexistent'
  readonly dataPath = 'data'
  readonly device = new MirrorDevice()
  isMounted = false
  #hasData = false
  newest: { version: Version; writes: Writes; freshness?: Freshness } | undefined

  constructor(
    public record: ImageRecord,
    private readonly disk: MemoryImages,
  ) {}

  /** The writable subvolume. It is the same with and without DRBD. */
  get data(): Writes | undefined {
    const { data } = this.device.kernel
    return this.#hasData || data ? data : undefined
  }

  set data(writes: Writes | undefined) {
    const { kernel } = this.device
    this.#hasData = writes !== undefined
    kernel.untracked |= (writes ?? 0n) & ~kernel.data
    kernel.data = writes ?? 0n
  }

  async note(change: Partial<ImageRecord>): Promise<void> {
    if (change.epoch! < this.record.epoch) throw new Error('the epoch must not decrease')
    const next = (): ImageRecord => ({ ...this.record, ...change, notes: { ...this.record.notes, ...change.notes } })
    if (!Bun.deepEquals(next(), this.record)) await this.disk.write(() => Object.assign(this, { record: next() }))
  }

  async mount(): Promise<void> {
    this.record = { ...this.record, isFormatted: true }
    this.isMounted = true
  }

  async unmount(): Promise<void> {
    this.isMounted = false
  }

  async createData(snapshot?: string): Promise<void> {
    this.data = snapshot ? this.newest!.writes : 0n
  }

  hasData = (): boolean => this.record.isLayered || this.data !== undefined
  fault = () => undefined
  attach = async () => 'loop'
  resize = async () => true
  snapshots = async () => []
  usage = async () => ({ usedBytes: 0, freeBytes: this.record.sizeBytes })
}

export class MemoryImages extends Map<string, MemoryImage> {
  readonly unreadable = new Map<string, string>()
  readonly #kept = new Map<string, MemoryImage>()
  divergedCount = 0
  /** Whether the server's kernel has the module. */
  hasDrbd = false
  /** Whether a firewall drops the traffic to the mirrors' ports. */
  blocksDrbd = false
  /** Asked before and after each write. */
  losesPower = (): boolean => false
  list = (): MemoryImage[] => [...this.values(), ...this.#kept.values()]
  create = (image: NewImage) => this.write(() => this.set(image.volume, new MemoryImage({ format: 1, ...image }, this)))
  remove = (volume: string) => this.write(() => this.delete(volume) || this.#kept.delete(volume))
  setAside = (volume: string) =>
    this.write(() => {
      const image = this.get(volume)!
      this.delete(volume)
      image.record = { ...image.record, volume: `${volume}.1` }
      if (image.record.keptFor) this.#kept.set(image.record.volume, image)
      else this.divergedCount++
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
}
