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
import { assertSameCluster, type LogFormat, type LogWrite, type RaftLogOptions, readEntries } from './log-format.ts'
import { decodeLogState, encodeLogState } from './log-state.ts'

/** Obsolete entries are deleted only after this much was written, because each deletion also stores the configuration. */
const minDeletedBytes = 16 * 1024

/** The last byte of each key. An entry's key continues with its index. */
const keys = { cluster: 'c', entry: 'e', extent: 'i', state: 's' } as const

type Position = Pick<LogFormat, 'hardState' | 'base' | 'committed' | 'lastIndex'>

/** The Raft log from feature level 8 on: plain keys in the storage engine, without hashes or signatures. Each write is one batch. */
export class PlainLog implements LogFormat {
  hardState: HardState
  base: SnapshotMetadata
  committed: Index
  lastIndex: Index
  readonly #backend: Backend
  readonly #prefix: ByteString
  #bytesSinceDeletion = 0

  private constructor({ storage, secret }: RaftLogOptions, { hardState, base, committed, lastIndex }: Position) {
    this.#backend = backendOf(storage)
    this.#prefix = prefixOf(secret)
    this.hardState = hardState
    this.base = base
    this.committed = committed
    this.lastIndex = lastIndex
  }

  static async exists(storage: CoreStorage, secret: Uint8Array): Promise<boolean> {
    await storage.ready()
    return (await backendOf(storage).get(prefixOf(secret) + keys.cluster)) !== null
  }

  static async open(options: RaftLogOptions): Promise<PlainLog> {
    const read = async (name: keyof typeof keys): Promise<Buffer> => {
      const value = await backendOf(options.storage).get(prefixOf(options.secret) + keys[name])
      if (value === null) throw new Damaged(`the Raft log has no ${name} record`)
      return value
    }
    assertSameCluster((await read('cluster')).toString(), options.cluster)
    const { term, votedFor, base } = decodeLogState(await read('state'))
    const extent = await read('extent')
    const [lastIndex, committed] = [getFloat64(extent, 0), getFloat64(extent, 8)]
    return new PlainLog(options, { hardState: { term, votedFor }, base, lastIndex, committed })
  }

  /** Stores a whole log atomically. */
  static async create(options: RaftLogOptions, position: Position, entries: readonly Entry[]): Promise<PlainLog> {
    const log = new PlainLog(options, position)
    // This comes first: an earlier release would not see this log, and would forget its votes.
    await log.#backend.upgrade()
    await log.#save(position, [
      { kind: 'put', key: log.#prefix + keys.cluster, value: Buffer.from(options.cluster) },
      log.#putState(position),
      ...entries.map((entry) => log.#putEntry(entry)),
    ])
    return log
  }

  entries(): Promise<Entry[]> {
    return readEntries(this.base.index + 1, this.lastIndex, (index) => this.#backend.get(this.#keyOf(index)))
  }

  async write({ hardState, snapshot, truncateFrom, entries, committed = 0, obsolete }: LogWrite): Promise<void> {
    const operations: Operation[] = []
    let { base, lastIndex } = this
    if (snapshot !== undefined) {
      operations.push(this.#deleteEntries(base.index + 1, lastIndex))
      base = snapshot
      lastIndex = snapshot.index
    } else if (truncateFrom !== undefined && truncateFrom <= lastIndex) {
      operations.push(this.#deleteEntries(truncateFrom, lastIndex))
      lastIndex = truncateFrom - 1
    } else if (obsolete !== undefined && obsolete.index > base.index && this.#bytesSinceDeletion >= minDeletedBytes) {
      operations.push(this.#deleteEntries(base.index + 1, obsolete.index))
      base = obsolete
      this.#bytesSinceDeletion = 0
    }
    for (const entry of entries) {
      operations.push(this.#putEntry(entry))
      this.#bytesSinceDeletion += entry.data.byteLength
    }
    const next: Position = {
      hardState: hardState ?? this.hardState,
      base,
      lastIndex: lastIndex + entries.length,
      committed: entries.length > 0 ? Math.max(committed, this.committed) : this.committed,
    }
    if (hardState !== undefined || base !== this.base) operations.push(this.#putState(next))
    if (operations.length > 0) await this.#save(next, operations)
  }

  compact(_base: SnapshotMetadata, furthest: SnapshotMetadata): Promise<void> {
    const { hardState, committed, lastIndex } = this
    const next: Position = { hardState, base: furthest, committed, lastIndex }
    return this.#save(next, [this.#deleteEntries(this.base.index + 1, furthest.index), this.#putState(next)])
  }

  async close(): Promise<void> {}

  async #save(next: Position, operations: Operation[]): Promise<void> {
    const extent = new Uint8Array(16)
    putFloat64(extent, 0, next.lastIndex)
    putFloat64(extent, 8, next.committed)
    await this.#backend.write([...operations, { kind: 'put', key: this.#prefix + keys.extent, value: extent }], false)
    Object.assign(this, next)
  }

  #putState({ hardState, base }: Position): Put {
    return { kind: 'put', key: this.#prefix + keys.state, value: encodeLogState({ core: 0, ...hardState, base }) }
  }

  #putEntry(entry: Entry): Put {
    const sizeBytes = entry.kind === 'command' ? entry.data.byteLength - commandHeaderBytes : 0
    const payload = { block: entry.index - 1, sizeBytes }
    return { kind: 'put', key: this.#keyOf(entry.index), value: encodeEntry(entry), payload }
  }

  #deleteEntries(first: Index, last: Index): Operation {
    return { kind: 'deleteRange', start: this.#keyOf(first), end: this.#keyOf(last + 1) }
  }

  /** Eleven digits of base 32 hold any safe integer, and sort as the numbers do. */
  #keyOf(index: Index): ByteString {
    return this.#prefix + keys.entry + index.toString(32).padStart(11, '0')
  }
}

/** The keys of hypercore-storage 3.3 start with a byte from 0 to 6. */
function prefixOf(secret: Uint8Array): ByteString {
  return `\xf0${createHash('sha256').update('skein plain raft log').update(secret).digest().toString('latin1', 0, 6)}`
}
