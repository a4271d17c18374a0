import { Encoder } from 'cbor-x'
import type { SnapshotMetadata } from '../../raft/message.ts'
import { Damaged } from '../codec/damaged.ts'
import { snapshot, text } from '../codec/fields.ts'

/** First byte of block 0. */
const format = 1
const structures = [['cluster', 'base']]
const encoder = new Encoder({ structures, maxSharedStructures: structures.length, structuredClone: false })

/** Block 0 of an earlier release's Raft log; block b after it is the entry base.index + b. */
interface LogHeader {
  /** The cluster's identity: a log of another cluster is refused. */
  cluster: string
  base: SnapshotMetadata
}

/** Throws Damaged. */
export function decodeLogHeader(bytes: Uint8Array): LogHeader {
  if (bytes[0] !== format) throw new Damaged(`the header of the Raft log has format ${bytes[0]}`)
  let record: { cluster?: unknown; base?: unknown }
  try {
    record = encoder.decode(bytes.subarray(1))
  } catch (error) {
    throw new Damaged(`the header of the Raft log is not CBOR: ${(error as Error).message}`)
  }
  if (typeof record !== 'object' || record === null) throw new Damaged('the header of the Raft log is not a record')
  return { cluster: text.decode(record.cluster, 'cluster'), base: snapshot.decode(record.base, 'base') }
}
