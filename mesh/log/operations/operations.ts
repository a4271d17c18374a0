import type Hypercore from 'hypercore'
import type { Duplex } from 'streamx'
import { WriteBatcher } from '../../batching/write-batcher.ts'
import type { Entry } from '../../raft/entry.ts'
import { memoryBudget } from '../../thread/memory-budget.ts'
import { copyOf } from '../codec/copy-of.ts'
import { knownFeatureLevel } from '../codec/feature-level.ts'
import type { CommittedBlock } from '../committed-log.ts'
import { bitfieldOf, setPushOnly } from '../internals/hypercore.ts'
import { type Command, decodeCommand, timeAfter } from './command-codec.ts'
import { fetchBlocks } from './fetch-operations.ts'
import { decodeOperation, encodeOperation } from './operation-block.ts'
import { firstMissing, floorOf, raiseFloor } from './operations-core.ts'
import { damagedOperationsOf } from './stored-damage.ts'
import { TreePruning } from './tree-pruning.ts'

const readPage = 256
/** An entry of Raft's own: it has no stamp. */
const ofRaft: Command = { featureLevel: 0, timeMs: 0, payload: new Uint8Array() }
/** Blocks that are not on the disk yet hold no more than this; appending waits for room then. */
const maxPendingBytes = memoryBudget.shares.unwrittenOperations
/** Nobody waits for these appends, since the Raft log has them: this much does not wait. A cluster at rest writes less in half an hour. */
const largeBytes = 256 * 1024

/**
 * The operations core as its voters write it: block i is the committed Raft entry i + 1, with an empty payload for
 * entries that are Raft's own, so that every voter appends the same bytes. What was appended is readable at once and
 * durable a little later (`durableLength`): until then it is in the Raft log.
 */
export class Operations {
  readonly #core: Hypercore
  readonly #knownLevel: number
  #featureLevel = 1
  #timeMs = 0
  #lastTerm = 0
  /** Blocks of the core, all on the disk. Its own length runs ahead of what its writers here have noticed. */
  #durableLength: number
  /** Follow those. */
  readonly #pending: CommittedBlock[] = []
  readonly #batcher = new WriteBatcher({
    largeBytes,
    // Those who replicate would wait too.
    isWanted: () => this.#core.peers.length > 0,
    write: () => this.#appendPending(),
  })
  #floor: number
  readonly #pruning: TreePruning
  readonly #appendWatchers = new Set<() => void>()
  /** A fetch ended before all blocks of the core's length had arrived. */
  #hasTail: boolean

  private constructor(core: Hypercore, floor: number, knownLevel: number) {
    this.#core = core
    this.#knownLevel = knownLevel
    this.#durableLength = Math.min(firstMissing(core, floor), core.length)
    this.#hasTail = this.#durableLength < core.length
    this.#floor = floor
    this.#pruning = new TreePruning(core)
    // What came while it was connecting began to wait for more.
    core.on('peer-add', () => this.writeNow())
  }

  /** Blocks that came beyond a missing one count only when that one is here too. Throws UpgradeNeeded. */
  static async open(core: Hypercore, knownLevel = knownFeatureLevel): Promise<Operations> {
    const floor = await floorOf(core)
    // Else a remote head overtakes our own append and blocks appear twice.
    setPushOnly(core, true)
    const operations = new Operations(core, floor, knownLevel)
    await operations.#readLast()
    return operations
  }

  get length(): number {
    return this.#durableLength + this.#pending.length
  }

  /** Blocks before this one are on the disk. */
  get durableLength(): number {
    return this.#durableLength
  }

  /** From here on every block is kept; of those before, some or all are cleared. */
  get floor(): number {
    return this.#floor
  }

  get lastTerm(): number {
    return this.#lastTerm
  }

  /** What one must understand to write to this log. */
  get featureLevel(): number {
    return this.#featureLevel
  }

  /** The newest stamp. */
  get timeMs(): number {
    return this.#timeMs
  }

  /**
   * Resolves with the new blocks; entries that are here already, fetched, are left out. Throws when an entry is not the
   * next, or from a newer build, or when earlier ones could not be written.
   */
  async append(entries: readonly Entry[]): Promise<CommittedBlock[]> {
    await this.#room()
    const { length } = this
    return this.#add(
      entries.filter(({ index }) => index > length).map((entry, at) => this.#blockOf(entry, length + at)),
    )
  }

  /** Like `append`, for operations as another node has stored them. `first` is the index of the first. */
  async appendStored(first: number, operations: readonly Uint8Array[]): Promise<CommittedBlock[]> {
    await this.#room()
    const { length } = this
    if (first > length) throw new Error(`received operation ${first}, expected operation ${length}`)
    const blocks = operations.slice(length - first).map((bytes, at) => {
      // A copy, so that a value in the state does not keep its whole batch in memory.
      return decodeOperation(length + at, copyOf(bytes, 0), this.#knownLevel)
    })
    if (blocks.length > 0) this.#isLast(blocks.at(-1)!)
    return this.#add(blocks)
  }

  /** Calls whenever the length has grown, until the returned function is called. */
  onAppend(appended: () => void): () => void {
    this.#appendWatchers.add(appended)
    return () => this.#appendWatchers.delete(appended)
  }

  /** What waits to be written is written now: somebody wants it to be durable, or to have it. */
  writeNow(): void {
    this.#batcher.writeNow()
  }

  /** Resolves when all that was appended before is durable. */
  flush(): Promise<void> {
    return this.#batcher.flush()
  }

  /** Undefined for a block that is cleared or damaged. The storage engine reports the damage. */
  async get(index: number): Promise<CommittedBlock | undefined> {
    const pending = this.#pending[index - this.#durableLength]
    if (pending !== undefined) return pending
    const bytes = await this.#core.get(index, { wait: false }).catch((error: unknown) => {
      if (damagedOperationsOf(this.#core, error) === undefined) throw error
      return null
    })
    return bytes === null ? undefined : decodeOperation(index, bytes, this.#knownLevel)
  }

  /** See `ErasableLog`. */
  async find(matches: (block: CommittedBlock) => boolean): Promise<number[]> {
    await this.flush()
    const bitfield = bitfieldOf(this.#core)
    const end = this.#durableLength
    const found: number[] = []
    for (let index = bitfield.firstSet(0), count = 1; index >= 0 && index < end; index = bitfield.firstSet(index + 1)) {
      const block = await this.get(index)
      if (block !== undefined && matches(block)) found.push(index)
      // Cached blocks are read without a turn of the event loop.
      if (count++ % readPage === 0) await new Promise(setImmediate)
    }
    return found
  }

  /** Stored blocks from `from` on, in pages. Throws when one has been cleared. */
  async *pages(from: number): AsyncGenerator<CommittedBlock[]> {
    for (let first = from; first < this.length; first += readPage) {
      const count = Math.min(readPage, this.length - first)
      const blocks = await Promise.all(Array.from({ length: count }, (_, offset) => this.get(first + offset)))
      const missing = blocks.indexOf(undefined)
      if (missing >= 0) throw new Error(`operation ${first + missing} is missing from the log`)
      yield blocks as CommittedBlock[]
    }
  }

  /**
   * Gets what a peer has more of, over a stream whose other end is its `replicate`. No append may be under way. Throws
   * when the stream ends before all is here.
   */
  async fetch(stream: Duplex, wanted: readonly number[] = []): Promise<void> {
    await this.flush()
    const core = this.#core
    setPushOnly(core, false)
    try {
      await fetchBlocks(core, stream, wanted)
    } finally {
      setPushOnly(core, true)
    }
    this.#durableLength = Math.min(firstMissing(core, this.#floor), core.length)
    this.#hasTail = !this.isWhole
    if (!this.isWhole) throw new Error('some operations are still missing')
    await this.#readLast()
    for (const appended of this.#appendWatchers) appended()
  }

  /**
   * Gives the room of these blocks back, for good and on this node alone; `floor` rises to behind the last one. The newest
   * block stays. Ranges are `[first, end)`, in order.
   */
  async clear(ranges: readonly (readonly [number, number])[]): Promise<void> {
    await this.flush()
    const last = this.#durableLength - 1
    const kept = ranges.map(([first, end]) => [first, Math.min(end, last)] as const).filter(([a, b]) => a < b)
    const end = kept.at(-1)?.[1]
    if (end === undefined) return
    if (end > this.#floor) await raiseFloor(this.#core, end)
    this.#floor = Math.max(this.#floor, end)
    for (const [first, behind] of kept) await this.#core.clear(first, behind)
    await this.#pruning.prune(kept, this.#floor)
  }

  /** Of the blocks before this one, which a state from elsewhere has applied, only the last is fetched. */
  async skipTo(index: number): Promise<void> {
    await raiseFloor(this.#core, Math.max(index - 1, this.#floor))
    this.#floor = Math.max(index - 1, this.#floor)
  }

  /** Whether this node may append. False while a fetch is unfinished. */
  get isWritable(): boolean {
    if (this.#hasTail) this.#hasTail = this.#core.length > this.#durableLength
    return !this.#hasTail
  }

  /** Blocks that the core says there are, here or not. */
  get announcedLength(): number {
    return Math.max(this.#core.length, this.length)
  }

  /** Every block up to the length is here: no fetch was left half done. */
  get isWhole(): boolean {
    return firstMissing(this.#core, this.#floor) >= this.#core.length
  }

  /** Serves the blocks to nodes that lag. */
  replicate(isInitiator: boolean): Duplex {
    this.writeNow()
    return this.#core.replicate(isInitiator)
  }

  async close(): Promise<void> {
    try {
      await this.flush()
    } finally {
      await this.#core.close()
    }
  }

  async #room(): Promise<void> {
    while (this.#batcher.waitingBytes > maxPendingBytes) await this.flush()
    if (this.#batcher.failure !== undefined) throw this.#batcher.failure
  }

  #add(blocks: CommittedBlock[]): CommittedBlock[] {
    if (blocks.length === 0) return blocks
    for (const block of blocks) this.#pending.push(block)
    this.#batcher.add(blocks.reduce((sum, { payload }) => sum + payload.byteLength, 0))
    for (const appended of this.#appendWatchers) appended()
    return blocks
  }

  async #appendPending(): Promise<void> {
    const blocks = [...this.#pending]
    try {
      await this.#core.append(blocks.map(encodeOperation))
    } catch (error) {
      throw new Error(`operations cannot be written: ${(error as Error).message}`, { cause: error })
    }
    this.#pending.splice(0, blocks.length)
    this.#durableLength += blocks.length
  }

  async #readLast(): Promise<void> {
    if (this.length === 0) return
    const last = await this.get(this.length - 1)
    if (last === undefined) throw new Error(`operation ${this.length - 1} is missing from the log`)
    this.#isLast(last)
  }

  #isLast({ featureLevel, timeMs, term }: CommittedBlock): void {
    this.#featureLevel = featureLevel
    this.#timeMs = timeMs
    this.#lastTerm = term
  }

  #blockOf({ index, term, kind, data }: Entry, expected: number): CommittedBlock {
    if (index - 1 !== expected) throw new Error(`received entry ${index}, expected entry ${expected + 1}`)
    const command = kind === 'command' ? decodeCommand(data, this.#knownLevel) : ofRaft
    this.#featureLevel = Math.max(this.#featureLevel, command.featureLevel)
    this.#timeMs = timeAfter(this.#timeMs, command)
    this.#lastTerm = term
    const { payload } = command
    return { index: expected, term, timeMs: this.#timeMs, featureLevel: this.#featureLevel, payload }
  }
}
