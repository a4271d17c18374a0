/** What a disk has promised to one mount of a file system. It knows nothing of the mirror. */
interface Version {
  value: number
  /** Infinity while the write is running. */
  completedAt: number
}

/** For each sector, the versions that a power cut may leave: the last flushed one, and all later ones. */
type Allowed = readonly (readonly Version[])[]

const wrongSector = (allowed: Allowed, offset: number, bytes: Uint8Array): number =>
  bytes.findIndex((byte, index) => allowed[offset + index]?.every(({ value }) => value !== byte) ?? false)

export class Promises {
  #allowed: Version[][] = []
  /** What was allowed just before each flush completed. */
  readonly #earlier: Allowed[] = []
  #clock = 1

  /** A file system treats everything that it finds at mount as durable. */
  constructor(mounted: Uint8Array) {
    this.grow(mounted)
  }

  get sizeBytes(): number {
    return this.#allowed.length
  }

  /** Adopts the part of the image that is new to this mount. */
  grow(image: Uint8Array): void {
    for (const value of image.subarray(this.sizeBytes)) this.#allowed.push([{ value, completedAt: 0 }])
  }

  get flushCount(): number {
    return this.#earlier.length
  }

  /** File systems do not overlap their own writes. */
  isBusy(offset: number, length: number): boolean {
    return this.#allowed.slice(offset, offset + length).some((versions) => versions.at(-1)!.completedAt === Infinity)
  }

  /** What a read returns while no write is running. */
  get latest(): Uint8Array {
    return Uint8Array.from(this.#allowed, (versions) => versions.at(-1)!.value)
  }

  /** Returns the function to call when the write completes. */
  beginWrite(offset: number, bytes: Uint8Array): () => void {
    const versions = Array.from(bytes, (value) => ({ value, completedAt: Infinity }))
    for (const [index, version] of versions.entries()) this.#allowed[offset + index]!.push(version)
    return () => {
      for (const version of versions) version.completedAt = this.#clock++
    }
  }

  /** Returns the function to call when the flush completes. */
  beginFlush(): () => void {
    const startedAt = this.#clock++
    return () => {
      this.#earlier.push(this.#allowed)
      this.#allowed = this.#allowed.map((versions) =>
        versions.slice(
          Math.max(
            0,
            versions.findLastIndex(({ completedAt }) => completedAt < startedAt),
          ),
        ),
      )
    }
  }

  /** Throws unless the bytes contain every flushed write, and nothing that was never written. */
  assertKept(holder: string, offset: number, bytes: Uint8Array): void {
    const wrong = wrongSector(this.#allowed, offset, bytes)
    if (wrong >= 0) throw new Error(`${holder} lacks a flushed write at offset ${offset + wrong}`)
  }

  assertImage(holder: string, image: Uint8Array): void {
    if (image.length < this.sizeBytes) throw new Error(`${holder} is smaller than the file system`)
    this.assertKept(holder, 0, image)
  }

  /** Whether a power cut of an ordinary disk, at any time so far, could have left this image. */
  couldLeave(image: Uint8Array): boolean {
    return [this.#allowed, ...this.#earlier].some((allowed) => wrongSector(allowed, 0, image) < 0)
  }
}
