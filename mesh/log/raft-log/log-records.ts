import { createHash } from 'node:crypto'
import type CoreStorage from 'hypercore-storage'
import type { Backend, ByteString, Operation, Put } from '../../hypercore-store/backend.ts'
import type { Entry, HardState, Index } from '../../raft/entry.ts'
import type { SnapshotMetadata } from '../../raft/message.ts'
import { Damaged } from '../codec/damaged.ts'
import { getFloat64, putFloat64 } from '../codec/float64.ts'
import { backendOf } from '../internals/hypercore-storage.ts'
import { commandHeaderBytes } from '../operations/command-codec.ts'
import { encodeEntry } from './entry-codec.ts'
import { decodeLogState, encodeLogState } from './log-state.ts'
import { readEntries } from './read-entries.ts'

/** The last byte of each key. An entry's key continues with its index. */
const keys = { cluster: 'c', entry: 'e', extent: 'i', state: 's' } as const

/** Everything about a Raft log that changes, except for its entries. */
export interface LogSummary {
  hardState: HardState
  base: SnapshotMetadata
  committed: Index
  lastIndex: Index
}

export interface WholeLog {
  cluster: string
  summary: LogSummary
  entries: readonly Entry[]
}

/** How a Raft log is stored: as plain keys in the storage engine, without hashes or signatures. */
export class LogRecords {
  readonly #backend: Backend
  readonly #prefix: ByteString

  private constructor(backend: Backend, secret: Uint8Array) {
    const hash = createHash('sha256').update('skein plain raft log').update(secret).digest()
    this.#backend = backend
    // The keys of hypercore-storage 3.3 start with a byte from 0 to 6.
    this.#prefix = `\xf0${hash.toString('latin1', 0, 6)}`
  }

  static async in(storage: CoreStorage, secret: Uint8Array): Promise<LogRecords> {
    await storage.ready()
    return new LogRecords(backendOf(storage), secret)
  }

  /** The cluster that the log belongs to. Undefined if there is no log. */
  async cluster(): Promise<string | undefined> {
    return (await this.#backend.get(this.#prefix + keys.cluster))?.toString()
  }

  async summary(): Promise<LogSummary> {
    const { term, votedFor, base } = decodeLogState(await this.#read('state'))
    const extent = await this.#read('extent')
    return { hardState: { term, votedFor }, base, lastIndex: getFloat64(extent, 0), committed: getFloat64(extent, 8) }
  }

  entries({ base, lastIndex }: LogSummary): Promise<Entry[]> {
    return readEntries(base.index + 1, lastIndex, (index) => this.#backend.get(this.#keyOf(index)))
  }

  /** Stores a whole log atomically. */
  create({ cluster, summary, entries }: WholeLog): Promise<void> {
    return this.save(summary, [
      { kind: 'put', key: this.#prefix + keys.cluster, value: Buffer.from(cluster) },
      this.putState(summary),
      ...entries.map((entry) => this.putEntry(entry)),
    ])
  }

  /** Writes the operations, the last index and the commit index as one batch. */
  save({ lastIndex, committed }: LogSummary, operations: Operation[]): Promise<void> {
    const extent = new Uint8Array(16)
    putFloat64(extent, 0, lastIndex)
    putFloat64(extent, 8, committed)
    return this.#backend.write([...operations, { kind: 'put', key: this.#prefix + keys.extent, value: extent }], false)
  }

  putState({ hardState, base }: LogSummary): Put {
    return { kind: 'put', key: this.#prefix + keys.state, value: encodeLogState({ core: 0, ...hardState, base }) }
  }

  putEntry(entry: Entry): Put {
    const sizeBytes = entry.kind === 'command' ? entry.data.byteLength - commandHeaderBytes : 0
    const payload = { block: entry.index - 1, sizeBytes }
    return { kind: 'put', key: this.#keyOf(entry.index), value: encodeEntry(entry), payload }
  }

  deleteEntries(first: Index, last: Index): Operation {
    return { kind: 'deleteRange', start: this.#keyOf(first), end: this.#keyOf(last + 1) }
  }

  async #read(name: keyof typeof keys): Promise<Buffer> {
    const value = await this.#backend.get(this.#prefix + keys[name])
    if (value === null) throw new Damaged(`the Raft log has no ${name} record`)
    return value
  }

  /** Eleven digits of base 32 hold any safe integer, and sort as the numbers do. */
  #keyOf(index: Index): ByteString {
    return this.#prefix + keys.entry + index.toString(32).padStart(11, '0')
  }
}
