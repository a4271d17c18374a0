/** Translates what releases up to 0.6.0 stored beside the image of a DRBD mirror. */
import { join } from 'node:path'
import type { Image, ImageRecord } from '../../image/image.ts'

/** `record.notes.mirror` in those releases. */
export interface DrbdNote {
  hasMetadata?: boolean
  /** The node for which the connection was last set up. */
  peer?: string
  /** The primary had fenced its peer in this epoch, and has not been in sync with it since. */
  aloneEpoch?: number | undefined
  /** The image may lack acknowledged writes, whatever DRBD says of it. */
  ticket?: string | undefined
  forcedEpoch?: number | undefined
  /** The disk may have gone back in time. */
  needsFullResync?: boolean
  endpoints?: { local: string; remote: string; port: number }
}

export interface ImageState {
  isConsistent: boolean
  isOutdated: boolean
  isAlone: boolean
}

export const drbdNoteOf = (record: ImageRecord | undefined): DrbdNote => record?.notes?.mirror ?? {}

/** The start of the metadata file is `struct meta_data_on_disk` of Linux's drbd_main.c. */
const headerBytes = 64
const [bitmapGenerationOffset, flagsOffset, magicOffset] = [16, 56, 60]
/** After a clean detach, and after a crash. */
const magics = [0x8374026b, 0x8374026c]
const [consistentFlag, upToDateFlag] = [1, 16]

export const metadataFileOf = ({ directory }: Image): string => join(directory, 'mirror-metadata')

/** The device must be down. */
export async function readImageState(image: Image): Promise<ImageState> {
  return imageStateOf(
    image.record,
    Buffer.from(await Bun.file(metadataFileOf(image)).slice(0, headerBytes).arrayBuffer()),
  )
}

export function imageStateOf(record: ImageRecord, header: Buffer): ImageState {
  const { ticket, aloneEpoch } = drbdNoteOf(record)
  const isIntact = header.length >= headerBytes && magics.includes(header.readUInt32BE(magicOffset))
  const flags = isIntact ? header.readUInt32BE(flagsOffset) : 0
  if (!(flags & consistentFlag)) return { isConsistent: false, isOutdated: true, isAlone: false }
  // DRBD keeps this generation from its first write without the peer until the end of the resync.
  const isAhead = aloneEpoch !== undefined || header.readBigUInt64BE(bitmapGenerationOffset) !== 0n
  return {
    isConsistent: true,
    isOutdated: ticket !== undefined || !(flags & upToDateFlag),
    isAlone: isAhead && record.primaryEpoch !== undefined,
  }
}
