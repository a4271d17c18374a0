/**
 * The compressed and encrypted snapshot format, for untrusted storage. A file is `skeinsl`, a format byte, and frames
 * of a little-endian u32 length and content. The first frame is `Head` as JSON. Each further frame is a piece of the
 * image, compressed with zstd and encrypted with AES-256-GCM, with its number as the nonce and the head as additional
 * data. An empty piece ends the file.
 */

import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto'
import type { Keyring } from '../../../../../mesh/identity/keyring.ts'
import { activeKeyId, keySetWithId } from '../../../../../mesh/identity/keys/key-sets.ts'
import { decryptWith, encryptFor, type RecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { Damaged } from '../../../../../mesh/log/codec/damaged.ts'

/** Users decrypt a snapshot with the recovery key. Nodes use their keyring, for the weekly trial restore. */
export type DecryptionKey = RecoveryKey | Keyring

/** Binary values are base64. */
interface Head {
  /** The file key is derived from this salt and the keyring. */
  salt: string
  /** The key set, unless it is the cluster's first. */
  keyId?: string
  /** The file key, encrypted for the recovery key if the cluster has one. */
  forRecovery?: string
}

const magic = Buffer.from('skeinsl')
const format = 1
const tagBytes = 16
const pieceBytes = 1024 * 1024
const maxFrameBytes = 2 * pieceBytes

export function isEncrypted(begin: Uint8Array): boolean {
  return magic.equals(begin.subarray(0, magic.byteLength))
}

export async function* encryptSnapshot(image: AsyncIterable<Uint8Array>, keyring: Keyring): AsyncGenerator<Uint8Array> {
  const head: Head = { salt: randomBytes(32).toString('base64'), keyId: activeKeyId(keyring) }
  const key = keyOf(head, keyring)
  if (keyring.recoveryPublicKey)
    head.forRecovery = Buffer.from(encryptFor(keyring.recoveryPublicKey, key)).toString('base64')
  const headBytes = Buffer.from(JSON.stringify(head))
  let count = 0
  const sealed = (piece: Uint8Array) => {
    const cipher = createCipheriv('aes-256-gcm', key, nonceOf(count++)).setAAD(headBytes)
    return frameOf(cipher.update(piece), cipher.final(), cipher.getAuthTag())
  }
  yield Buffer.concat([magic, Buffer.from([format]), frameOf(headBytes)])
  for await (const chunk of image) {
    for (let at = 0; at < chunk.byteLength; at += pieceBytes) {
      yield sealed(await Bun.zstdCompress(chunk.subarray(at, at + pieceBytes)))
    }
  }
  yield sealed(Buffer.alloc(0))
}

/** Decrypts a snapshot. Throws if the key is another cluster's, and Damaged if the file was modified or truncated. */
export async function* decryptSnapshot(
  file: AsyncIterable<Uint8Array>,
  opener: DecryptionKey,
): AsyncGenerator<Uint8Array> {
  let opened: { key: Uint8Array; headBytes: Buffer } | undefined
  let count = 0
  for await (const frame of framesOf(file)) {
    if (opened === undefined) {
      opened = { key: keyOf(headOf(frame), opener), headBytes: frame }
      continue
    }
    const decipher = createDecipheriv('aes-256-gcm', opened.key, nonceOf(count++), { authTagLength: tagBytes })
    let piece: Buffer
    try {
      decipher.setAAD(opened.headBytes).setAuthTag(frame.subarray(-tagBytes))
      piece = Buffer.concat([decipher.update(frame.subarray(0, -tagBytes)), decipher.final()])
    } catch {
      throw changed()
    }
    if (piece.byteLength === 0) return
    yield await Bun.zstdDecompress(piece)
  }
  throw new Damaged('the backup is truncated: use another backup')
}

function keyOf({ salt, keyId, forRecovery }: Head, opener: DecryptionKey): Uint8Array {
  if ('clusterSeed' in opener) {
    const set = keySetWithId(opener, keyId)
    if (set === undefined)
      throw new Error(
        'the backup was taken after a key rotation that this keyring lacks: use a newer keyring, or the recovery key',
      )
    return new Uint8Array(hkdfSync('sha256', Buffer.from(set.clusterSeed, 'hex'), salt, 'skein snapshot', 32))
  }
  if (forRecovery !== undefined) return decryptWith(opener, Buffer.from(forRecovery, 'base64'))
  throw new Error(
    "this backup's cluster has no recovery key: give a node's identity/keyring.json as --recovery-key-file",
  )
}

function headOf(frame: Buffer): Head {
  try {
    const head = JSON.parse(frame.toString()) as Head
    if (typeof head.salt === 'string') return head
  } catch {
    // Reported below, like any other invalid head.
  }
  throw changed()
}

async function* framesOf(file: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0)
  let hasBegun = false
  for await (const chunk of file) {
    rest = Buffer.concat([rest, chunk])
    if (!hasBegun) {
      const found = rest[magic.byteLength]
      if (found === undefined) continue
      if (!isEncrypted(rest)) throw new Damaged('this file is not an encrypted Skein backup')
      if (found !== format)
        throw new Error(
          `the backup is encrypted in format ${found}, but this release supports format ${format}: use a newer skein`,
        )
      rest = rest.subarray(magic.byteLength + 1)
      hasBegun = true
    }
    while (rest.byteLength >= 4) {
      const end = 4 + rest.readUInt32LE()
      if (end > maxFrameBytes) throw changed()
      if (rest.byteLength < end) break
      yield rest.subarray(4, end)
      rest = rest.subarray(end)
    }
  }
}

function frameOf(...parts: Uint8Array[]): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), ...parts])
  frame.writeUInt32LE(frame.byteLength - 4)
  return frame
}

function nonceOf(count: number): Buffer {
  const nonce = Buffer.alloc(12)
  nonce.writeUInt32LE(count)
  return nonce
}

function changed(): Damaged {
  return new Damaged('the backup cannot be decrypted: it was modified, is damaged, or belongs to another cluster')
}
