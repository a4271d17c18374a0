import type { ByteString } from './backend.ts'

// hypercore-storage stores a core's data under TL_DATA, UINT(data pointer), the kind of data, and what that kind needs.
const dataPrefix = 4
const hintsKind = 2
const blockKind = 3

/** A UINT takes one byte up to 0xfb. Larger values have a marker and 2, 4 or 8 big-endian bytes. */
function uintBytes(key: ByteString, at: number): number {
  const marker = key.charCodeAt(at)
  return marker <= 0xfb ? 1 : marker === 0xfc ? 3 : marker === 0xfd ? 5 : 9
}

/** The offset after the kind, or 0 if the key is not of that kind. */
function afterKind(key: ByteString, kind: number): number {
  if (key.charCodeAt(0) !== dataPrefix) return 0
  const at = 1 + uintBytes(key, 1)
  return key.charCodeAt(at) === kind ? at + 1 : 0
}

/**
 * Whether this is the key of a core's hints. Hypercore awaits a write of the hints alone under its mutex after every append, and
 * repairs them when it opens, so they need no sync of their own.
 */
export function isHintKey(key: ByteString): boolean {
  return key !== '' && afterKind(key, hintsKind) === key.length
}

/** The prefix that a block's key shares with all blocks of its core. Empty for any other key. */
export function blockPrefixOf(key: ByteString): ByteString {
  return key.slice(0, afterKind(key, blockKind))
}

/** The index of a block in its core. Undefined for any other key. */
export function blockIndexOf(key: ByteString): number | undefined {
  const start = afterKind(key, blockKind)
  if (start === 0 || start + uintBytes(key, start) !== key.length) return undefined
  let index = 0
  for (let at = Math.min(start + 1, key.length - 1); at < key.length; at++) index = index * 256 + key.charCodeAt(at)
  return index
}
