/** A replica on disk: a header with everything, then one frame for each write. The file is rewritten when it has doubled. */
import { encodeHeader, readContents } from '../branch/file-format.ts'
import { encodeFrame } from '../branch/frame.ts'
import type { BranchDisk } from '../branch/options.ts'
import type { Persist } from '../raft/effects.ts'
import type { Entry, HardState, Index, NodeId } from '../raft/entry.ts'
import type { SnapshotMetadata } from '../raft/message.ts'
import type { History } from './history.ts'

export interface Stored extends History {
  site: string
  /** The node's name and a random suffix. A node that has lost this file is thus a new member, without a vote. */
  id: NodeId
  hardState?: HardState | undefined
  /** Its index is 0 until the node has received the log. */
  base: SnapshotMetadata
  /** The records at the base, as JSON. */
  records: string
  entries: readonly Entry[]
  commit: Index
}

export type Write = Partial<Omit<Persist, 'snapshot'>> & { commit?: Index }

const fileName = 'log'
const outdatedName = 'outdated'
/** The last log that this node gave up. Nothing reads it. */
const replacedName = 'log.replaced'
const minAppendedBytes = 128 * 1024

export function withWrite(stored: Stored, { hardState, truncateFrom, entries = [], commit }: Write): Stored {
  const kept = stored.entries.filter(({ index }) => index < (truncateFrom ?? Number.POSITIVE_INFINITY))
  return {
    ...stored,
    hardState: hardState ?? stored.hardState,
    entries: [...kept, ...entries],
    commit: commit ?? stored.commit,
  }
}

/** Records that the disk has gone back in time, so that the next start does not use its log. */
export async function markOutdated(disk: BranchDisk): Promise<void> {
  if (await LogFile.exists(disk)) await disk.replace(outdatedName, [])
}

/** One call at a time. After a failure the file must be opened again. */
export class LogFile {
  readonly #disk: BranchDisk
  #bytes: number
  stored: Stored

  private constructor(disk: BranchDisk, stored: Stored, bytes: number) {
    this.#disk = disk
    this.stored = stored
    this.#bytes = bytes
  }

  static async exists(disk: BranchDisk): Promise<boolean> {
    return (await disk.list()).includes(fileName)
  }

  /** Undefined if the file is missing, damaged or outdated. */
  static async open(disk: BranchDisk): Promise<LogFile | undefined> {
    const names = await disk.list()
    if (!names.includes(fileName) || names.includes(outdatedName)) return undefined
    const { header, items, validBytes, isDamaged } = await readContents<Stored, Write>(disk, fileName)
    return header && !isDamaged ? new LogFile(disk, items.reduce(withWrite, header), validBytes) : undefined
  }

  /** Keeps a copy of the file that it replaces. */
  static async create(disk: BranchDisk, stored: Stored): Promise<LogFile> {
    const names = await disk.list()
    if (names.includes(fileName) && (await LogFile.open(disk))?.stored.base.index !== 0)
      await disk.replace(replacedName, [await disk.read(fileName)])
    const file = new LogFile(disk, stored, 0)
    await file.rewrite(stored)
    if (names.includes(outdatedName)) await disk.remove(outdatedName)
    return file
  }

  get needsCompaction(): boolean {
    return this.#bytes > minAppendedBytes + 2 * Buffer.byteLength(this.stored.records)
  }

  async append(write: Write): Promise<void> {
    const frame = encodeFrame([write])
    await this.#disk.append(fileName, this.#bytes, frame)
    this.#bytes += frame.length
    this.stored = withWrite(this.stored, write)
  }

  async rewrite(stored: Stored): Promise<void> {
    const header = encodeHeader(stored)
    await this.#disk.replace(fileName, [header])
    this.#bytes = header.length
    this.stored = stored
  }
}
