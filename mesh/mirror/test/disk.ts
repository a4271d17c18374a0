/** A simulated disk below Linux's page cache. Every byte is a sector, so any write can tear anywhere. */
import type { Random } from '../../../test/random/random.ts'
import type { Files, ImageFile } from '../ports.ts'

export interface DiskHost {
  readonly random: Random
  /** Runs the action in some later step, unless the process dies first. */
  later(action: () => void): void
  /** Decides whether a disk call fails. */
  isUnlucky(): boolean
  /** Returns the function to call when the disk call returns. */
  track(name: string): () => void
}

const systemError = (code: string): Error => Object.assign(new Error(code), { code })

export class SimulatedFile {
  /** What reads return. */
  cache: Uint8Array
  durable: Uint8Array
  /** Oldest first. A power cut keeps any of their bytes. */
  unflushed: { offset: number; bytes: Uint8Array }[] = []
  /** Writes into holes fail. */
  isFull = false
  /** Cannot be read until it is written. */
  badSector: number | undefined
  readonly calls = { read: 0, write: 0, sync: 0 }
  /** Grows whenever `durable` may have changed. */
  durableVersion = 0
  #syncs = 0

  constructor(sizeBytes: number) {
    this.cache = new Uint8Array(sizeBytes)
    this.durable = new Uint8Array(sizeBytes)
  }

  /** Changes the disk behind the mirror's back. */
  overwrite(offset: number, bytes: ArrayLike<number>): void {
    this.cache.set(bytes, offset)
    this.durable.set(bytes, offset)
    this.durableVersion++
  }

  /** What the agent does before the volume grows. */
  enlarge(sizeBytes: number): void {
    if (sizeBytes <= this.cache.length) return
    const padding = new Uint8Array(sizeBytes - this.cache.length)
    this.cache = Uint8Array.of(...this.cache, ...padding)
    this.durable = Uint8Array.of(...this.durable, ...padding)
  }

  cutPower(random: Random): void {
    this.#loseUnflushed(random)
    this.durableVersion++
    this.cache = this.durable.slice()
  }

  /** Each call takes effect in one step, and returns in another. */
  open(host: DiskHost, file: string): ImageFile {
    const { random } = host
    this.#syncs = 0
    const call = <T>(name: string, effect: () => T): Promise<T> =>
      new Promise((resolve, reject) => {
        const end = host.track(`${file}.${name}`)
        const settle = (how: () => void): void => host.later(() => [end(), how()])
        host.later(() => {
          try {
            const result = effect()
            settle(() => resolve(result))
          } catch (error) {
            settle(() => reject(error))
          }
        })
      })
    const change = (offset: number, bytes: Uint8Array): Promise<void> =>
      call('write', () => {
        this.calls.write++
        const needsSpace = this.isFull && bytes.some((byte, index) => byte > 0 && this.cache[offset + index] === 0)
        const failure = needsSpace ? 'ENOSPC' : host.isUnlucky() ? 'EIO' : undefined
        const written = bytes.slice(0, failure ? random.below(bytes.length) : bytes.length)
        this.cache.set(written, offset)
        this.unflushed.push({ offset, bytes: written })
        if (this.badSector! >= offset && this.badSector! < offset + written.length) this.badSector = undefined
        if (failure) throw systemError(failure)
      })
    return {
      read: (offset, into) =>
        call('read', () => {
          this.calls.read++
          const isBad =
            this.badSector !== undefined && this.badSector >= offset && this.badSector < offset + into.length
          if (isBad || host.isUnlucky()) throw systemError('EIO')
          into.set(this.cache.subarray(offset, offset + into.length))
        }),
      write: change,
      discard: (offset, length) => change(offset, new Uint8Array(length)),
      sync: () => {
        const covered = new Set(this.unflushed)
        this.#syncs++
        return call('sync', () => {
          this.calls.sync++
          this.durableVersion++
          // Like Linux, the cache keeps the lost pages as clean ones, and the next sync succeeds without them.
          if (host.isUnlucky()) {
            this.#loseUnflushed(random)
            throw systemError('EIO')
          }
          for (const write of this.unflushed) if (covered.has(write)) this.durable.set(write.bytes, write.offset)
          this.unflushed = this.unflushed.filter((write) => !covered.has(write))
        }).finally(() => this.#syncs--)
      },
      dropCache: ({ offset, length } = { offset: 0, length: this.cache.length }) =>
        call('dropCache', () => {
          const fresh = this.durable.slice()
          for (const write of this.unflushed) fresh.set(write.bytes, write.offset)
          this.cache.set(fresh.subarray(offset, offset + length), offset)
        }),
      size: () => call('size', () => this.cache.length),
      nextData: (offset) =>
        call('nextData', () => {
          const found = this.cache.findIndex((byte, index) => index >= offset && byte > 0)
          return found < 0 ? Infinity : found
        }),
    }
  }

  get hasConcurrentSyncs(): boolean {
    return this.#syncs > 1
  }

  #loseUnflushed(random: Random): void {
    for (const { offset, bytes } of this.unflushed.splice(0)) {
      const share = random.pick([0, 0.5, 1])
      for (const [index, byte] of bytes.entries()) if (random.chance(share)) this.durable[offset + index] = byte
    }
  }
}

export class SimulatedDisk {
  constructor(
    readonly image: SimulatedFile,
    readonly metadata: SimulatedFile,
  ) {}

  open(host: DiskHost): Files {
    return { image: this.image.open(host, 'image'), metadata: this.metadata.open(host, 'metadata') }
  }
}
