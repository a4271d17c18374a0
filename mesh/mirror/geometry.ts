import { MirrorError } from './error.ts'

/** How an image is divided. Both images of a volume must agree on it. */
export interface Geometry {
  /** A standby takes its primary's size. */
  sizeBytes: number
  /** The metadata's bitmaps have room for this size, so that growth moves nothing. */
  maxSizeBytes: number
  /** The unit of the write-intent bitmap. A multiple of `blockBytes`. */
  regionBytes: number
  /** The unit that a resync compares and sends. */
  blockBytes: number
}

export interface Range {
  offset: number
  length: number
}

export const maxImageBytes: number = 16 * 2 ** 40

export const geometryFor = (sizeBytes: number, maxSizeBytes = maxImageBytes): Geometry => ({
  sizeBytes,
  maxSizeBytes,
  regionBytes: 4 << 20,
  blockBytes: 4096,
})

export function assertValidSize({ sizeBytes, maxSizeBytes }: Geometry): void {
  if (Number.isInteger(sizeBytes) && sizeBytes > 0 && sizeBytes <= maxSizeBytes) return
  throw new MirrorError('out-of-range', `a mirrored image can have 1 to ${maxSizeBytes} bytes, but not ${sizeBytes}`)
}

export const regionCount = ({ sizeBytes, regionBytes }: Geometry): number => Math.ceil(sizeBytes / regionBytes)

/** The regions that a range overlaps, in ascending order. */
export function regionsOf({ regionBytes }: Geometry, { offset, length }: Range): number[] {
  const regions: number[] = []
  for (let region = Math.floor(offset / regionBytes); region * regionBytes < offset + length; region++)
    regions.push(region)
  return regions
}

/** The last region ends with the image. Throws if there is no such region. */
export function rangeOfRegion(geometry: Geometry, region: number): Range {
  const offset = region * geometry.regionBytes
  const range = { offset, length: Math.min(geometry.regionBytes, geometry.sizeBytes - offset) }
  assertInside(geometry, range)
  return range
}

export function assertInside({ sizeBytes }: Geometry, { offset, length }: Range): void {
  if (Number.isInteger(offset) && Number.isInteger(length) && offset >= 0 && length > 0 && offset + length <= sizeBytes)
    return
  throw new MirrorError(
    'out-of-range',
    `${length} bytes at ${offset} are not a range in an image of ${sizeBytes} bytes`,
  )
}
