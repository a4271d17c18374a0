/** Reads DRBD 8.4's metadata without the kernel module. The layout is `struct meta_data_on_disk` in Linux's drbd_main.c. */
import { join } from 'node:path'
import type { Image } from '../image/image.ts'
import type { Generations, MirrorDevice } from './decisions.ts'
import { parseGenerations } from './status.ts'

export interface StoredDisk {
  disk: MirrorDevice['disk']
  generations: Generations
}

const [generationsOffset, flagsOffset, magicOffset, headerBytes] = [8, 56, 60, 64]
/** After a clean detach, and after a crash. */
const magics = [0x8374026b, 0x8374026c]
const [consistent, wasUpToDate] = [1, 16]

export const metadataFileIn = (directory: string): string => join(directory, 'mirror-metadata')

export function parseMetadata(header: Buffer): StoredDisk {
  if (header.length < headerBytes || !magics.includes(header.readUInt32BE(magicOffset)))
    return { disk: 'inconsistent', generations: { current: '', earlier: [] } }
  const flags = header.readUInt32BE(flagsOffset)
  const identifiers = header.toString('hex', generationsOffset, generationsOffset + 32).toUpperCase()
  return {
    disk: flags & consistent ? (flags & wasUpToDate ? 'consistent' : 'outdated') : 'inconsistent',
    generations: parseGenerations(identifiers.replace(/.{16}/g, '$&:')),
  }
}

/** The device must be down. */
export async function readMetadata({ directory }: Image): Promise<StoredDisk> {
  return parseMetadata(Buffer.from(await Bun.file(metadataFileIn(directory)).slice(0, headerBytes).arrayBuffer()))
}
