import type { ByteString } from '../backend.ts'
import { blockPrefixOf } from '../core-keys.ts'
import type { DamagedFile } from '../damage.ts'
import { RangeSet } from '../range-set.ts'
import type { BlockInfo, BlockReader } from './table-format.ts'

/** Entries in order of keys; stands on one of them, at first the first. */
export interface Run {
  /** Hides what is older than this run, nothing in it. */
  readonly deleted: RangeSet
  /** Undefined at the end. */
  readonly key: ByteString | undefined
  readonly isDeleted: boolean
  /** Defined when the run stands at the start of a block that could be copied as it is. */
  readonly wholeBlock: BlockInfo | undefined
  /** Defined when the run stands at the start of a table that could become a settled table as it is. */
  readonly wholeTable?: Pick<CompactedTable, 'id' | 'first' | 'last'>
  /** Defined when the run stands at a damaged block, which can only be copied or skipped as a whole. */
  readonly damage?: DamagedFile | undefined
  copyTo(output: RunOutput): void
  copyBlockTo(output: RunOutput): void
  advance(): void
  /** To the first entry of the next block. */
  skipBlock(): void
  /** To the end. */
  skipTable(): void
  close(): void
}

/** Takes what comes out, in order of keys, into a new table. */
export interface RunOutput {
  copy(key: ByteString, block: BlockReader, index: number): void
  copyBlock(info: BlockInfo, bytes: Buffer): void
}

/** One of the compacted tables, whose key ranges do not overlap. */
export interface CompactedTable {
  id: number
  first: ByteString
  last: ByteString
  sizeBytes: number
  run(): Run
}

/** Takes the tables that come out, in order of keys. */
export interface MergeOutput extends RunOutput {
  /** The table stays as it is. */
  keep(id: number): void
  /** A damaged block was copied as it is. */
  copiedDamage?(damage: DamagedFile): void
  /** Whether a new table is being written that could take this key. */
  continuesWith(key: ByteString): boolean
  /** New tables are about this long. */
  readonly tableBytes: number
}

/** A shorter table is joined with its neighbours when they are written. */
export const minTableBytes = (tableBytes: number): number => tableBytes / 8

/**
 * Merges what is newer (newest first) into the settled tables. Only tables that it changes are written again; a table that
 * is long enough is not, when all that is new comes after it: so a growing log costs hardly more than one write. Very short
 * ones are taken along when their neighbour is written. Blocks whose keys no other run has are copied as they are, and
 * a `wholeTable` whose keys no other run has is not written at all.
 */
export function merge(newer: Run[], settled: CompactedTable[], output: MergeOutput): void {
  const deleted = deletedBy(newer)
  for (const [index, table] of settled.entries()) {
    mergeOne(newer, deleted, table, settled[index + 1]?.first, output)
  }
  copyUntil(newer, undefined, output)
}

/** One table, and what is new before `bound`. */
function mergeOne(
  newer: Run[],
  deleted: RangeSet,
  table: CompactedTable,
  bound: ByteString | undefined,
  output: MergeOutput,
): void {
  const { first, last, id, sizeBytes } = table
  const start = firstChange(newer, last, bound)
  const changes = deleted.meets(first, last) || (start !== undefined && start <= last)
  const isGone = deleted.coversAll(first, last)
  const grows = start !== undefined && blockPrefixOf(start) === blockPrefixOf(last)
  const isShort = sizeBytes < minTableBytes(output.tableBytes)
  // A table of blocks is not rewritten just to make it longer, unless it is very short.
  const hasRoom = blockPrefixOf(last) === '' ? sizeBytes < output.tableBytes / 2 : isShort
  const isLongEnough = grows ? !hasRoom : !(isShort && output.continuesWith(first))
  if (isGone || (!changes && isLongEnough)) {
    if (!isGone) output.keep(id)
    copyUntil(newer, bound, output)
    return
  }
  const run = table.run()
  try {
    copyUntil([...newer, run], bound, output)
  } finally {
    run.close()
  }
}

/** The first key before `bound` that is put, or deleted and not behind `last`. */
function firstChange(runs: Run[], last: ByteString, bound: ByteString | undefined): ByteString | undefined {
  for (;;) {
    const run = runs[lowest(runs)]
    const key = run?.key
    if (run === undefined || key === undefined || (bound !== undefined && key >= bound)) return undefined
    if (key <= last || damagedAt(runs, key) || !(run.isDeleted || isHidden(runs, run, key))) return key
    passBy(runs, key)
  }
}

/** Copies what counts of the runs (newest first), as far as its keys are below `bound`. */
function copyUntil(runs: Run[], bound: ByteString | undefined, output: MergeOutput): void {
  for (;;) {
    const run = runs[lowest(runs)]
    const key = run?.key
    if (run === undefined || key === undefined || (bound !== undefined && key >= bound)) return
    const damaged = damagedAt(runs, key)
    if (damaged !== undefined) {
      passDamage(runs, damaged, bound, output)
      continue
    }
    const table = run.wholeTable
    if (table !== undefined && standsAlone(runs, run, table, bound)) {
      output.keep(table.id)
      run.skipTable()
      continue
    }
    const block = run.wholeBlock
    if (block !== undefined && standsAlone(runs, run, block, bound)) {
      run.copyBlockTo(output)
      run.skipBlock()
      continue
    }
    if (!run.isDeleted && !isHidden(runs, run, key)) run.copyTo(output)
    passBy(runs, key)
  }
}

function deletedBy(runs: Run[]): RangeSet {
  const spans = runs.flatMap(({ deleted }) => deleted.spans)
  return spans.reduce((set, { start, end }) => set.with(start, end), RangeSet.empty)
}

function damagedAt(runs: Run[], key: ByteString): Run | undefined {
  for (const run of runs) if (run.damage !== undefined && run.key === key) return run
  return undefined
}

/** Drops a damaged block if all its keys are deleted or replaced, and otherwise copies it. Throws if the copy would hide a value. */
function passDamage(runs: Run[], run: Run, bound: ByteString | undefined, output: MergeOutput): void {
  const damage = run.damage!
  const { first, last } = damage.keys!
  const newer = runs.slice(0, runs.indexOf(run))
  const isReplaced = first === last && newer.some(({ key }) => key === first)
  if (!isReplaced && !deletedBy(newer).coversAll(first, last)) {
    if (bound !== undefined && last >= bound) throw damage
    for (const other of runs) {
      for (; other !== run && other.key !== undefined && other.key <= last; other.advance())
        if (other.damage !== undefined || !(other.isDeleted || isHidden(runs, other, other.key))) throw damage
    }
    run.copyBlockTo(output)
    output.copiedDamage?.(damage)
  }
  run.skipBlock()
}

/** Index of the run with the lowest key; the newest of those with the same. */
function lowest(runs: Run[]): number {
  let found = -1
  let least: ByteString | undefined
  for (let index = 0; index < runs.length; index++) {
    const { key } = runs[index]!
    if (key === undefined || (least !== undefined && key >= least)) continue
    found = index
    least = key
  }
  return found
}

function passBy(runs: Run[], key: ByteString): void {
  for (const run of runs) if (run.key === key) run.advance()
}

/** True when a newer run has deleted the key. */
function isHidden(runs: Run[], run: Run, key: ByteString): boolean {
  for (const newer of runs) {
    if (newer === run) return false
    if (newer.deleted.covers(key)) return true
  }
  return false
}

/** True when no other run has, or hides, a key from `first` to `last`. */
function standsAlone(
  runs: Run[],
  run: Run,
  { first, last }: Pick<BlockInfo, 'first' | 'last'>,
  bound: ByteString | undefined,
): boolean {
  if (bound !== undefined && last >= bound) return false
  let isNewer = true
  for (const other of runs) {
    if (other === run) isNewer = false
    else if (other.key !== undefined && other.key <= last) return false
    else if (isNewer && other.deleted.meets(first, last)) return false
  }
  return true
}
