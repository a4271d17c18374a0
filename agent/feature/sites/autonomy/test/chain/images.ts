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
  /** Of a `copied` volume: the writable subvolume, and the newest snapshot. */
  data: Writes | undefined
  newest: { version: Version; writes: Writes; freshness?: Freshness } | undefined

  constructor(public record: ImageRecord) {}

  async note(change: Partial<ImageRecord>): Promise<void> {
    if (change.epoch! < this.record.epoch) throw new Error('the epoch must not decrease')
    this.record = { ...this.record, ...change, notes: { ...this.record.notes, ...change.notes } }
  }

  async mount(): Promise<void> {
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
  list = (): MemoryImage[] => [...this.values()]
  create = async (image: NewImage) => this.set(image.volume, new MemoryImage({ format: 1, ...image }))
  remove = async (volume: string) => this.delete(volume)
  setAside = this.remove
}
