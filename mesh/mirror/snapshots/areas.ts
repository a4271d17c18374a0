/**
 * A mirror has one address space, but a volume with snapshots has two files that both grow: its image and its snapshot store.
 * The mirror therefore sees them interleaved, in stripes of three parts of the store and one part of the image.
 */
import type { Range } from '../geometry.ts'

export type AreaName = 'image' | 'store'

/** One of the two files. Changes are durable only after the disk's next `flush`. */
export interface Area {
  readonly sizeBytes: number
  read(offset: number, into: Uint8Array): Promise<void>
  write(offset: number, bytes: Uint8Array): Promise<void>
  /** Makes the range read as zeros, and returns its space. */
  discard(offset: number, length: number): Promise<void>
  /** The first offset at or after `offset` that may have data. It is at least `sizeBytes` if there is none. */
  nextData(offset: number): Promise<number>
}

export interface Disk extends Record<AreaName, Area> {
  flush(): Promise<void>
}

/** A part of a range that lies within one stripe of one area. */
export interface Piece extends Range {
  area: AreaName
  /** How far the piece is from the start of the range. */
  skipped: number
}

const partBytes = 256 * 2 ** 20
const stripeBytes = 4 * partBytes
const places: Record<AreaName, Range> = {
  store: { offset: 0, length: 3 * partBytes },
  image: { offset: 3 * partBytes, length: partBytes },
}

export function toCombined(area: AreaName, offset: number): number {
  const { offset: start, length } = places[area]
  return Number.isFinite(offset) ? Math.floor(offset / length) * stripeBytes + start + (offset % length) : offset
}

/** The area's first offset at or after a combined offset. */
export function fromCombined(area: AreaName, combined: number): number {
  const { offset: start, length } = places[area]
  return Math.floor(combined / stripeBytes) * length + Math.max(0, Math.min(length, (combined % stripeBytes) - start))
}

/** The size of the address space. It ends with the image's last byte. */
export const combinedBytes = (imageBytes: number): number => toCombined('image', imageBytes - 1) + 1

/** Splits a combined range. The pieces have offsets in their areas. */
export function* piecesOf({ offset, length }: Range): Generator<Piece> {
  for (let skipped = 0; skipped < length;) {
    const area = (offset + skipped) % stripeBytes < places.image.offset ? 'store' : 'image'
    const start = fromCombined(area, offset + skipped)
    const piece = { area, offset: start, length: lengthInStripe(area, start, length - skipped), skipped } as const
    yield piece
    skipped += piece.length
  }
}

const lengthInStripe = (area: AreaName, offset: number, length: number): number =>
  Math.min(length, places[area].length - (offset % places[area].length))

/** Takes a combined address space apart again. */
export function diskOn(combined: Area & Pick<Disk, 'flush'>): Disk {
  return { image: areaOn(combined, 'image'), store: areaOn(combined, 'store'), flush: () => combined.flush() }
}

function areaOn(combined: Area, area: AreaName): Area {
  async function split(
    offset: number,
    length: number,
    call: (at: number, start: number, end: number) => Promise<void>,
  ): Promise<void> {
    for (let start = 0; start < length;) {
      const end = start + lengthInStripe(area, offset + start, length - start)
      await call(toCombined(area, offset + start), start, end)
      start = end
    }
  }
  return {
    get sizeBytes() {
      return fromCombined(area, combined.sizeBytes)
    },
    read: (offset, into) => split(offset, into.length, (at, ...part) => combined.read(at, into.subarray(...part))),
    write: (offset, bytes) => split(offset, bytes.length, (at, ...part) => combined.write(at, bytes.subarray(...part))),
    discard: (offset, length) => split(offset, length, (at, start, end) => combined.discard(at, end - start)),
    async nextData(offset) {
      let next = offset
      while (next < this.sizeBytes) {
        const found = await combined.nextData(toCombined(area, next))
        next = fromCombined(area, found)
        // Otherwise the data is in the other area.
        if (toCombined(area, next) === found) break
      }
      return next
    },
  }
}
