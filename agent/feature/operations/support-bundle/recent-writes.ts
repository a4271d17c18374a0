/**
 * A log line can quote a Secret or a pod that has since been changed or deleted. This module searches the newest files of the Raft log
 * for such values. It needs no lock and no disk space, and also works if the log is too damaged to open.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { segmentOf, segmentPath } from '../../../../mesh/hypercore-store/wal/segment.ts'
import type { Decrypt } from '../../../../mesh/store/replicated/transaction-history.ts'

/** 64 MiB. */
const maxSegments = 16

/** The JSON values that were recently written below a key prefix, including replaced and deleted values. */
export function* recentWrites<Value>(
  operationsLog: string,
  prefix: string,
  decrypt: Decrypt = (_key, value) => value,
): Generator<Value> {
  const folder = join(operationsLog, 'db')
  const segments = (existsSync(folder) ? readdirSync(folder) : []).flatMap((name) => segmentOf(name) ?? [])
  for (const segment of segments.sort((a, b) => b - a).slice(0, maxSegments)) {
    const path = segmentPath(folder, segment)
    // A running agent recycles old segments.
    const bytes = existsSync(path) ? readFileSync(path) : Buffer.alloc(0)
    for (let key = bytes.indexOf(prefix); key >= 0; key = bytes.indexOf(prefix, key + 1)) {
      const value = valueAfterKey(bytes, key, decrypt)
      if (value) yield value as Value
    }
  }
}

/** In an encoded transaction, a change's key is followed by its value as a CBOR byte string. */
function valueAfterKey(bytes: Buffer, key: number, decrypt: Decrypt): unknown {
  const keyEnd = key + bytes.toString('latin1', key, key + 512).search(/[^a-z0-9./-]/)
  // Skips the two-byte tag that marks a Uint8Array.
  const header = bytes[keyEnd] === 0xd8 ? keyEnd + 2 : keyEnd
  const lengthBytes = [1, 2, 4][bytes[header]! - 0x58]
  if (lengthBytes === undefined) return undefined
  const start = header + 1 + lengthBytes
  try {
    const value = bytes.subarray(start, start + bytes.readUIntBE(header + 1, lengthBytes))
    return JSON.parse(new TextDecoder().decode(decrypt(bytes.toString('latin1', key, keyEnd), value)))
  } catch {
    // The write was interrupted, or this is not a change.
    return undefined
  }
}
