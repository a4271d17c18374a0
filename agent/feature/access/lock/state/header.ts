/** What a locked node knows: the wrapped copies of its disk key, and whom to ask. Without it the data is lost. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readPrivateFile, removeDurably } from '../../../../../mesh/identity/private-file.ts'
import type { PeerAddresses, PeerKey } from '../../../../../mesh/link/links.ts'
import { digestOf } from '../../../../cluster/node-record.ts'
import { lockNames } from '../../../../framework/data-directory.ts'
import type { Method, Unlocker } from '../shared/summary.ts'
import { replaceAndErase } from './replace-file.ts'

/** A wrapped copy of the disk key that has passed a trial unlock. */
export interface Slot extends Unlocker {
  /** Base64. */
  wrapped: string
  holder?: PeerKey
  /** How to reach the holder of a `cluster` share. */
  route?: Route
}

/** Opens the present disk key with the share that a holder gets for the next key, because a holder keeps only one share. */
export interface InterimSlot extends Slot {
  bootSeed: string
}

export interface Route extends PeerAddresses {
  rendezvous: readonly string[]
  usesPublicDht: boolean
  /** The bootstrap nodes of a private DHT. */
  dhtHosts?: readonly string[]
}

export interface Header {
  format: 1
  node: string
  cluster: string
  /** The node's public key when the recovery slot was written. */
  nodeKey: PeerKey
  /** The kernel's identifier of the disk key. */
  keyId: string
  /** The seed of the key pair with which the locked node asks for its shares. Hex. */
  bootSeed: string
  /** `keyNumber` is the cluster's key set in which the recovery key was last seen. */
  recovery: { publicKey: string; wrapped: string; keyNumber: number }
  /** The methods that the owner chose. */
  methods: Method[]
  slots: Slot[]
  /** Directories of volumes outside the data directory that use the same key. */
  directories: string[]
  /** Whether a conversion overwrites the free space. By default it does so on disks that cannot discard. */
  wipes?: boolean
  /** From a rotation that has not replaced this header. Each stays until its holder has the present share again. */
  interimSlots?: InterimSlot[]
  /** Earlier disk keys, wrapped with the present key. They stay as long as a directory may need one. */
  previousKeys?: string[]
  /** The next start copies every directory that has an earlier key. */
  isRotating?: boolean
}

export const bootFile = (root: string, name: string): string => join(root, lockNames.boot, name)

const copiesOf = (root: string) => ['header.json', 'header-copy.json'].map((name) => bootFile(root, name))

export const hasHeader = (root: string): boolean => copiesOf(root).some((file) => existsSync(file))

/** Reads the first intact copy. Throws if there is none. */
export async function readHeader(root: string): Promise<Header> {
  for (const file of copiesOf(root)) {
    const header = await readCopy(file)
    if (header === undefined) continue
    if (header.format !== 1) throw new Error(`${file} was written by a newer release: upgrade skein`)
    return header
  }
  throw new Error(
    `${copiesOf(root).join(' and ')} are missing or damaged, so the data cannot be decrypted: put one back, with owner root and mode 600`,
  )
}

/** Writes each copy that differs or is damaged. */
export async function writeHeader(root: string, header: Header): Promise<void> {
  const text = JSON.stringify({ header, checksum: digestOf(JSON.stringify(header)) })
  for (const file of copiesOf(root))
    if (!Bun.deepEquals(await readCopy(file), header)) await replaceAndErase(file, text)
}

export async function removeHeader(root: string): Promise<void> {
  for (const file of copiesOf(root)) await removeDurably(file)
}

async function readCopy(file: string): Promise<Header | undefined> {
  try {
    const { header, checksum } = JSON.parse((await readPrivateFile(file)) ?? '')
    return checksum === digestOf(JSON.stringify(header)) ? header : undefined
  } catch {
    // The other copy is used.
    return undefined
  }
}
