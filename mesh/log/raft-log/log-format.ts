import type CoreStorage from 'hypercore-storage'
import type { Entry, HardState, Index } from '../../raft/entry.ts'
import type { SnapshotMetadata } from '../../raft/message.ts'
import { Damaged } from '../codec/damaged.ts'
import { decodeEntry, dropEncoding } from './entry-codec.ts'

export interface RaftLogOptions {
  /** Opened by the caller, who closes it after the log. */
  storage: CoreStorage
  /** 32 secret bytes of this node. A log that was written with other bytes is not found. */
  secret: Uint8Array
  /** The cluster's identity: a log of another cluster is refused. */
  cluster: string
  /** The base of a new log. Ignored if a log exists. */
  base: SnapshotMetadata
  /** Term and vote of a new log; none when absent. */
  hardState?: HardState
  /** Before `upgrade`, a new core begins after this many compacted entries, because the tree of the old one would only grow. */
  entriesPerCore?: number
}

/** One atomic write, see `Persist` of mesh/raft. */
export interface LogWrite {
  hardState?: HardState
  /** The log restarts here; the state that it stands for must be durable already. */
  snapshot?: SnapshotMetadata
  truncateFrom?: Index
  entries: readonly Entry[]
  /** The commit index. It is stored with the entries, for a node that starts without a quorum. */
  committed?: Index
  /** A position before `entries` up to which the operations are durable. The log may make it its base. */
  obsolete?: SnapshotMetadata | undefined
}

/** One way to store a Raft log. `RaftLog` documents the members, checks the arguments, and makes one call at a time. */
export interface LogFormat {
  readonly hardState: HardState
  readonly base: SnapshotMetadata
  readonly committed: Index
  readonly lastIndex: Index
  entries(): Promise<Entry[]>
  write(write: LogWrite): Promise<void>
  compact(base: SnapshotMetadata, furthest: SnapshotMetadata): Promise<void>
  close(): Promise<void>
}

export function assertSameCluster(stored: string, own: string): void {
  if (stored === own) return
  throw new Error(`the Raft log belongs to cluster ${stored}, but this node belongs to ${own}: the log was not opened`)
}

const readAtOnce = 256

/** Reads the entries from `first` to `last`. Throws Damaged if one is missing or misplaced. */
export async function readEntries(
  first: Index,
  last: Index,
  read: (index: Index) => Uint8Array | null | Promise<Uint8Array | null>,
): Promise<Entry[]> {
  const entries: Entry[] = []
  for (let index = first; index <= last; index += readAtOnce) {
    const count = Math.min(readAtOnce, last + 1 - index)
    const stored = await Promise.all(Array.from({ length: count }, (_, at) => read(index + at)))
    for (const [at, bytes] of stored.entries()) entries.push(entryAt(index + at, bytes))
  }
  return entries
}

function entryAt(index: Index, bytes: Uint8Array | null): Entry {
  if (bytes === null) throw new Damaged(`entry ${index} is missing from the Raft log`)
  const entry = decodeEntry(bytes)
  dropEncoding(entry)
  if (entry.index === index) return entry
  throw new Damaged(`entry ${entry.index} is in the place of entry ${index} of the Raft log`)
}
