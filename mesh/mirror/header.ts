/** The layout of the metadata file. DESIGN.md describes it. */
import { hashBytes } from './blocks.ts'
import { MirrorError } from './error.ts'
import { type Geometry, regionCount } from './geometry.ts'
import type { Pairing } from './message.ts'

export interface Header extends Pairing {
  volumeId: string
  geometry: Geometry
  /** The latest epoch that this image has seen. */
  epoch: number
  /** False while the image mixes blocks of different times, which no power cut could have left. */
  isConsistent: boolean
  /** This standby has let its primary continue alone, whatever the agent's record says. */
  isOutdated: boolean
  /** This image confirms flushes without a standby, or did so when it was last the primary. */
  isAlone: boolean
  /** The latest `Outdating.count` that this image has accepted as the primary of `epoch`. */
  outdatedCount: number
}

const pageBytes = 4096
export const headerBytes = 1024
/** Each copy has its own page, so that a torn write cannot damage both. */
export const headerOffsets = [0, pageBytes] as const

/** The offsets of the other parts, and the size of the file. Only the last depends on the image's size. */
export function layoutOf(geometry: Geometry): { intents: number; hashed: number; hashes: number; sizeBytes: number } {
  const bitmapBytes = Math.ceil(geometry.maxSizeBytes / geometry.regionBytes / 8 / pageBytes) * pageBytes
  const intents = 2 * pageBytes
  const hashes = intents + 2 * bitmapBytes
  return { intents, hashed: intents + bitmapBytes, hashes, sizeBytes: hashes + regionCount(geometry) * hashBytes }
}

export function encodeHeader(header: Header): Uint8Array {
  const json = JSON.stringify(header)
  const line = Buffer.from(`skein-mirror 1 ${Bun.hash.crc32(json)} ${json}\n`)
  const bytes = new Uint8Array(headerBytes)
  // Throws if the IDs are too long.
  bytes.set(line)
  return bytes
}

/** Undefined if the copy is damaged. Throws if a later release wrote it. */
export function decodeHeader(bytes: Uint8Array): Header | undefined {
  const [, format, checksum, json = ''] =
    /^skein-mirror (\d+) (\d+) ([^\n]*)\n/.exec(new TextDecoder().decode(bytes)) ?? []
  if (Number(checksum) !== Bun.hash.crc32(json)) return undefined
  if (format !== '1') throw new MirrorError('unreadable', `the mirror's metadata has format ${format}; upgrade Skein`)
  return JSON.parse(json) as Header
}
