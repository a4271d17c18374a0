import { within } from '../clock/deadline.ts'
import type { Entry, Listing, Revision } from '../store/store.ts'
import type { Journal, JournalRecord } from './branch-rules.ts'
import { encodeHeader, journalSuffix, readContents } from './file-format.ts'
import { encodeFrame, entryBytes, pagesOf } from './frame.ts'
import type { BranchOptions } from './options.ts'

/** What a node has, so that a peer can send the rest. */
export interface Holdings {
  /** The revision of its newest state of main. */
  base: Revision
  /** The first revision of the last opening that it took part in. */
  lastStart: Revision
  /** The last record of each journal, by id. */
  journals: Record<string, Revision>
}

interface StoredJournal extends Journal {
  records: JournalRecord[]
  fileBytes: number
}

type StorageOptions = Pick<BranchOptions, 'disk' | 'main' | 'rules' | 'logger'>

const [baseFile, openingFile] = ['base', 'opening']
const diskTimeoutMs = 30_000

/** A node's journals, base and opening counter. Changes run one at a time, and become visible once they are durable. */
export class BranchStorage {
  /** Describes a damaged file that `load` has found. */
  damage: string | undefined
  readonly #options: StorageOptions
  readonly #journals = new Map<string, StoredJournal>()
  #savedBase: Revision = 0
  #lastStart: Revision = 0
  #queue: Promise<unknown> = Promise.resolve()

  constructor(options: StorageOptions) {
    this.#options = options
  }

  get journals(): Journal[] {
    return [...this.#journals.values()].map(({ id, primary, records }) => ({ id, primary, records: [...records] }))
  }

  get recordCount(): number {
    return this.#journals.values().reduce((sum, { records }) => sum + records.length, 0)
  }

  get bytes(): number {
    return this.#journals.values().reduce((sum, { fileBytes }) => sum + fileBytes, 0)
  }

  /** Whether the local copy of main lacks something that this node has acted on. */
  get isAheadOfMain(): boolean {
    return this.#journals.size > 0 || this.#savedBase > this.#options.main.store.revision
  }

  get holdings(): Holdings {
    return {
      base: Math.max(this.#savedBase, this.#options.main.store.revision),
      lastStart: this.#lastStart,
      journals: Object.fromEntries(this.#journals.values().map(({ id, records }) => [id, records.at(-1)!.revision])),
    }
  }

  async load(): Promise<void> {
    const { disk } = this.#options
    for (const name of await disk.list()) {
      if (name.endsWith(journalSuffix)) await this.#loadJournal(name)
      if (name === baseFile) this.#savedBase = (await this.#readBase())?.revision ?? 0
      if (name !== openingFile) continue
      const { header } = await readContents<{ start: Revision }>(disk, name)
      if (header) this.#lastStart = header.start
      else this.#reportDamage(name, 'resource versions of earlier branches may be used again')
    }
  }

  /** The newest state of main on this node. It survives a power cut, so records can build on it. */
  base(): Promise<Listing> {
    const { main } = this.#options
    return this.#run(async () => {
      const saved = this.#savedBase > main.store.revision ? await this.#readBase() : undefined
      if (saved) return saved
      const listing = await main.store.list('')
      await main.sync()
      return listing
    })
  }

  /** Makes the local copy of main durable, before this node stores records that may build on it. */
  syncMain(): Promise<void> {
    return this.#run(() => this.#options.main.sync())
  }

  /** Keeps a neighbour's state of main, which is newer than this node's. */
  saveBase({ revision, entries }: Listing): Promise<void> {
    function* frames(): Generator<Uint8Array> {
      yield encodeHeader({ revision, count: entries.length })
      for (const page of pagesOf(entries, entryBytes)) yield encodeFrame(page)
    }
    return this.#run(async () => {
      if (revision <= this.#savedBase) return
      await this.#options.disk.replace(baseFile, frames())
      this.#savedBase = revision
    })
  }

  /** Must be complete before this node shows any revision of the opening. */
  enter(start: Revision): Promise<void> {
    return this.#run(async () => {
      if (start < this.#lastStart) throw new Error('it has already recorded a later opening')
      await this.#options.disk.replace(openingFile, [encodeHeader({ start })])
      this.#lastStart = start
    })
  }

  /** The records must continue this node's copy without a gap. Records that it already has are skipped. */
  async append({ id, primary, records }: Journal): Promise<void> {
    if (records.length === 0) return
    if (!/^[\w-]{1,100}$/.test(id)) throw new Error('a neighbour sent an invalid journal id')
    await this.#run(async () => {
      const journal = this.#journals.get(id) ?? { id, primary, records: [], fileBytes: 0 }
      const last = journal.records.at(-1)?.revision ?? 0
      const added = records.filter(({ revision }) => revision > last)
      if (added.length === 0) return
      const frame = encodeFrame(added)
      const bytes = last === 0 ? Buffer.concat([encodeHeader({ primary }), frame]) : frame
      await this.#options.disk.append(id + journalSuffix, journal.fileBytes, bytes).catch(async (error) => {
        if (last === 0) await this.#remove(id + journalSuffix)
        throw error
      })
      journal.fileBytes += bytes.length
      journal.records.push(...added)
      this.#journals.set(id, journal)
    })
  }

  /** Deletes the journals and the base that the local copy of main has made unnecessary. Not during an opening. */
  prune(): Promise<void> {
    const { main, rules } = this.#options
    return this.#run(async () => {
      for (const { id, records } of this.#journals.values()) {
        if ((await rules.mergedUpTo(id)) < records.at(-1)!.revision) continue
        await main.sync()
        await this.#remove(id + journalSuffix)
        this.#journals.delete(id)
      }
      if (this.#savedBase === 0 || this.#savedBase > main.store.revision) return
      await main.sync()
      await this.#remove(baseFile)
      this.#savedBase = 0
    })
  }

  /** Waits for the changes that are under way. */
  settled(): Promise<void> {
    return this.#run(async () => {})
  }

  async #loadJournal(name: string): Promise<void> {
    const { disk } = this.#options
    const { header, items, validBytes, isDamaged } = await readContents<{ primary: string }, JournalRecord>(disk, name)
    if (isDamaged) {
      this.#reportDamage(name, `records after the first ${items.length} are lost unless a neighbour has them`)
      // The copy is only for manual recovery, so a full disk must not keep the node from starting.
      await disk.replace(`${name}.damaged`, [await disk.read(name)]).catch(() => {})
    }
    if (!header || items.length === 0) return this.#remove(name)
    const id = name.slice(0, -journalSuffix.length)
    this.#journals.set(id, { id, primary: header.primary, records: items, fileBytes: validBytes })
  }

  async #readBase(): Promise<Listing | undefined> {
    const { disk } = this.#options
    const { header, items } = await readContents<{ revision: Revision; count: number }, Entry>(disk, baseFile)
    if (header?.count === items.length) return { revision: header.revision, entries: items }
    this.#reportDamage(baseFile, "this node's older copy of the cluster state is used instead")
    this.#savedBase = 0
    await this.#remove(baseFile)
    return undefined
  }

  #reportDamage(name: string, consequence: string): void {
    this.damage = `the branch file ${name} is damaged, so ${consequence}: check the disk`
    this.#options.logger.error(this.damage)
  }

  /** A file that stays is harmless, and the next start tries again. */
  async #remove(name: string): Promise<void> {
    const { disk, logger } = this.#options
    await disk
      .remove(name)
      .catch((error: Error) => logger.warn('a branch file was not deleted', { error: error.message }))
  }

  async #run<T>(change: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(change)
    this.#queue = done.then(
      () => {},
      () => {},
    )
    try {
      return await within(diskTimeoutMs, done, () => new Error('the disk does not respond'))
    } catch (cause) {
      throw new Error(`this node cannot store the branch: ${(cause as Error).message}`, { cause })
    }
  }
}
