import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import type { ByteString } from '../backend.ts'
import { blockPrefixOf } from '../core-keys.ts'
import type { DamagedFile } from '../damage.ts'
import type { RangeSet } from '../range-set.ts'
import type { CompactedTable, Run, RunOutput } from './merge.ts'
import {
  type BlockInfo,
  BlockReader,
  blockBytes,
  checkedMeta,
  damageOf,
  decodeFooter,
  footerBytes,
  type TableIndex,
  tableName,
} from './table-format.ts'

const aheadBytes = 2 ** 17

/** A table as a Worker reads it, from its first entry to the last; its calls block. */
export class TableFile implements CompactedTable {
  readonly id: number
  readonly sizeBytes: number
  readonly meta: TableIndex
  readonly #path: string

  constructor(directory: string, id: number) {
    this.id = id
    this.#path = join(directory, tableName(id))
    const fd = openSync(this.#path, 'r')
    try {
      this.sizeBytes = fstatSync(fd).size
      const foot = decodeFooter(
        readAt(fd, Math.max(0, this.sizeBytes - footerBytes), footerBytes),
        this.#path,
        this.sizeBytes,
      )
      this.meta = checkedMeta(readAt(fd, foot.offset, foot.sizeBytes), this.#path, foot)
    } finally {
      closeSync(fd)
    }
  }

  get first(): ByteString {
    return this.meta.first
  }

  get last(): ByteString {
    return this.meta.last
  }

  /** `mayBeKept`: the table has no deletions, and a merge may keep it as it is. */
  run(mayBeKept = false): TableRun {
    return new TableRun(this.meta, this.#path, mayBeKept ? this : undefined)
  }
}

/** The entries of a table file, from the first to the last. Reads several blocks at once. */
export class TableRun implements Run {
  readonly deleted: RangeSet
  damage: DamagedFile | undefined
  readonly #path: string
  readonly #blocks: BlockInfo[]
  readonly #fd: number
  readonly #table: Run['wholeTable']
  /** Of the block it stands in. */
  #blockIndex = -1
  #block = BlockReader.empty
  #index = 0
  /** Bytes of the file that were read ahead, and where they stand. */
  #ahead: Buffer = Buffer.alloc(0)
  #aheadOffset = 0
  #key: ByteString | undefined

  constructor({ blocks, deleted }: TableIndex, path: string, table: Run['wholeTable']) {
    this.#table = table
    this.deleted = deleted
    this.#path = path
    this.#blocks = blocks
    this.#fd = openSync(path, 'r')
    this.skipBlock()
  }

  get key(): ByteString | undefined {
    return this.#key
  }

  get isDeleted(): boolean {
    return this.#block.isDeleted(this.#index)
  }

  get wholeBlock(): BlockInfo | undefined {
    const info = this.#blocks[this.#blockIndex]
    const fits = this.#index === 0 && info !== undefined && info.sizeBytes >= blockBytes / 2
    return fits && !this.#block.hasDeletions() ? info : undefined
  }

  get wholeTable(): Run['wholeTable'] {
    return this.#blockIndex === 0 && this.#index === 0 ? this.#table : undefined
  }

  copyTo(output: RunOutput): void {
    output.copy(this.#key!, this.#block, this.#index)
  }

  copyBlockTo(output: RunOutput): void {
    const info = this.#blocks[this.#blockIndex]!
    output.copyBlock(info, this.#read(info))
  }

  advance(): void {
    this.#index++
    if (this.#index < this.#block.count) this.#key = this.#block.key(this.#index)
    else this.skipBlock()
  }

  skipBlock(): void {
    const info = this.#blocks[++this.#blockIndex]
    this.#index = 0
    this.damage = undefined
    if (info === undefined) {
      this.#key = undefined
      this.#block = BlockReader.empty
      return
    }
    const bytes = this.#read(info)
    this.damage = damageOf(bytes, this.#path, info)
    // Only a core's blocks can be cleared and fetched again.
    if (this.damage !== undefined && !holdsOnlyBlocks(info)) throw this.damage
    this.#block = this.damage === undefined ? new BlockReader(bytes) : BlockReader.empty
    this.#key = info.first
  }

  skipTable(): void {
    this.#blockIndex = this.#blocks.length
    this.skipBlock()
  }

  close(): void {
    closeSync(this.#fd)
  }

  #read(info: BlockInfo): Buffer {
    if (info.offset + info.sizeBytes > this.#aheadOffset + this.#ahead.byteLength) {
      const { offset, sizeBytes } = this.#blocks.at(-1)!
      this.#ahead = readAt(
        this.#fd,
        info.offset,
        Math.max(info.sizeBytes, Math.min(aheadBytes, offset + sizeBytes - info.offset)),
      )
      this.#aheadOffset = info.offset
    }
    const start = info.offset - this.#aheadOffset
    return this.#ahead.subarray(start, start + info.sizeBytes)
  }
}

function holdsOnlyBlocks({ first, last }: BlockInfo): boolean {
  return blockPrefixOf(first) !== '' && blockPrefixOf(first) === blockPrefixOf(last)
}

/** Returns fewer bytes if the file ends first. */
export function readAt(
  fd: number,
  offset: number,
  sizeBytes: number,
  bytes: Buffer = Buffer.allocUnsafe(sizeBytes),
): Buffer {
  let length = 0
  while (length < sizeBytes) {
    const count = readSync(fd, bytes, length, sizeBytes - length, offset + length)
    if (count === 0) break
    length += count
  }
  return bytes.subarray(0, length)
}
