import { closeSync, fstatSync, openSync, readdirSync, readFileSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'
import { collectAfterMessages } from '../../thread/collect.ts'
import type { ByteString } from '../backend.ts'
import { blockPrefixOf } from '../core-keys.ts'
import { type Damage, DamagedFile } from '../damage.ts'
import { serveDisk } from '../disk-thread.ts'
import { fdatasync, ftruncate, pwriteAll, rename, syncFile } from '../libc.ts'
import { decodeManifest, emptyManifest, encodeManifest, type Manifest, manifestName } from '../manifest.ts'
import type { RangeSet } from '../range-set.ts'
import type { StoreSizes } from '../sizes.ts'
import { SystemError } from '../system-error.ts'
import { segmentOf, segmentPath } from '../wal/segment.ts'
import { indexSegment } from '../wal/segment-index.ts'
import { type MergeOutput, merge, minTableBytes } from './merge.ts'
import { divideKeys } from './segment-tables.ts'
import { readAt, TableFile, type TableRun } from './table-file.ts'
import type { BlockInfo, BlockReader } from './table-format.ts'
import { TableWriter } from './table-writer.ts'

declare const self: Worker

let directory = ''
let tableBytes = 0
let manifest: Manifest = emptyManifest
/** The settled tables, as far as a merge needed them. */
let opened = new Map<number, TableFile>()
/** Reused until it is collected, so that such buffers do not pile up between collections. */
let segmentBuffer: WeakRef<Buffer> | undefined

function commit(next: Manifest): void {
  const path = join(directory, manifestName)
  const bytes = encodeManifest(next)
  const fd = openSync(`${path}.next`, 'w', 0o600)
  try {
    ftruncate(fd, 0, path)
    pwriteAll(fd, bytes, 0, path)
    fdatasync(fd, path)
  } finally {
    closeSync(fd)
  }
  // The names of new tables, before one that counts on them.
  syncFile(directory)
  rename(`${path}.next`, path)
  syncFile(directory)
  manifest = next
}

/** Removes tables that the manifest does not name. */
function sweep(): void {
  const tables = new Set([...manifest.recent, ...manifest.settled])
  opened = new Map([...opened].filter(([id]) => tables.has(id)))
  for (const name of readdirSync(directory)) {
    if (name.endsWith('.table') && !tables.has(Number.parseInt(name, 10))) unlinkSync(join(directory, name))
  }
}

/** The bytes are valid until the next call. */
function readSegment(path: string): Buffer {
  const fd = openSync(path, 'r')
  try {
    const { size } = fstatSync(fd)
    const kept = segmentBuffer?.deref()
    const buffer = kept !== undefined && kept.byteLength >= size ? kept : Buffer.allocUnsafeSlow(size)
    segmentBuffer = new WeakRef(buffer)
    return readAt(fd, 0, size, buffer)
  } finally {
    closeSync(fd)
  }
}

class TableOutput implements MergeOutput {
  readonly tableBytes = tableBytes
  readonly order: number[] = []
  readonly damage: Damage[] = []
  nextTable = manifest.nextTable
  #writer: TableWriter | undefined
  #prefix: ByteString = ''

  /** A table ends where a core's blocks begin or end, because the keys around them change often. */
  continuesWith(key: ByteString): boolean {
    return this.#writer !== undefined && blockPrefixOf(key) === this.#prefix
  }

  keep(id: number): void {
    this.end()
    this.order.push(id)
  }

  copy(key: ByteString, block: BlockReader, index: number): void {
    this.#open(key).copy(key, block, index)
  }

  copyBlock(info: BlockInfo, bytes: Buffer): void {
    this.#open(info.first).copyBlock(info, bytes)
  }

  copiedDamage({ file, offset, keys }: Damage): void {
    this.damage.push({ file, offset, keys })
  }

  #open(key: ByteString): TableWriter {
    if (!this.continuesWith(key) || this.#writer!.sizeBytes >= tableBytes) this.end()
    this.#prefix = blockPrefixOf(key)
    this.#writer ??= new TableWriter(directory, this.nextTable++)
    return this.#writer
  }

  end(): void {
    if (this.#writer === undefined) return
    this.#writer.finish()
    this.order.push(this.#writer.id)
    this.#writer = undefined
  }
}

const calls = {
  /** Reads the manifest, or makes the first one; gives the numbers of all segments too, in order. */
  open(path: string, sizes: StoreSizes): { manifest: Manifest; segments: number[] } {
    directory = path
    tableBytes = sizes.tableBytes
    const names = readdirSync(directory)
    const segments = names.flatMap((name) => segmentOf(name) ?? []).sort((a, b) => a - b)
    if (names.includes(manifestName)) {
      manifest = decodeManifest(readFileSync(join(directory, manifestName)), join(directory, manifestName))
      sweep()
    } else if (segments.length > 0 || names.some((name) => name.endsWith('.table'))) {
      throw new DamagedFile(join(directory, manifestName), 0, 'the file is missing, but its directory contains data')
    } else commit(emptyManifest)
    return { manifest, segments }
  },

  /**
   * What a killed process wrote last is found whole, for the kernel has it, but need not be on the disk: it is after this.
   * Whoever opens the store answers for all that it finds.
   */
  sync(segment: number): void {
    try {
      syncFile(segmentPath(directory, segment))
    } catch (error) {
      const { code, message } = error as SystemError
      const problem = `${directory} cannot be opened, because the latest writes cannot be synced to disk`
      throw new SystemError(code, `${problem}: ${message}; check the disk and restart`)
    }
  },

  upgrade(): void {
    commit({ ...manifest, format: 2 })
  },

  /** Makes tables of the manifest's first segment, which ends with the batch `sequence`. */
  flush(sequence: number): Manifest {
    const { firstSegment: segment } = manifest
    let { nextTable } = manifest
    const path = segmentPath(directory, segment)
    const bytes = readSegment(path)
    const memtable = indexSegment({ segment, path, bytes }, manifest.sequence, sequence)
    const write = (keys: ByteString[], deleted?: RangeSet): number => {
      const writer = new TableWriter(directory, nextTable++)
      for (const key of keys) {
        const location = memtable.get(key) ?? null
        if (location === null || location instanceof Uint8Array) writer.add(key, location)
        else writer.copyPut(key, bytes, location)
      }
      writer.finish(deleted)
      return writer.id
    }
    const { blocks, others } = divideKeys(memtable, minTableBytes(tableBytes))
    const added = blocks.map((keys) => write(keys))
    // The blocks count as newer, so that the segment's range deletions do not hide them.
    const recent = [...added, write(others, memtable.deleted), ...manifest.recent]
    const blockTables = [...added, ...(manifest.blockTables ?? [])]
    commit({ ...manifest, sequence, firstSegment: segment + 1, nextTable, recent, blockTables })
    return manifest
  },

  /** Merges the recent tables into the settled ones. */
  merge(): { manifest: Manifest; damage: Damage[] } {
    const newer: TableRun[] = []
    const output = new TableOutput()
    try {
      for (const id of manifest.recent) newer.push(new TableFile(directory, id).run(manifest.blockTables?.includes(id)))
      const settled = manifest.settled.map((id) => {
        const table = opened.get(id) ?? new TableFile(directory, id)
        opened.set(id, table)
        return table
      })
      merge(newer, settled, output)
    } finally {
      for (const run of newer) run.close()
    }
    output.end()
    commit({ ...manifest, nextTable: output.nextTable, recent: [], blockTables: [], settled: output.order })
    sweep()
    // At once: what a merge needs is much.
    setTimeout(() => Bun.gc(true))
    return { manifest, damage: output.damage }
  },
}

collectAfterMessages(self)
serveDisk(self, calls)
