import { createHash } from 'node:crypto'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import { writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import { field } from '../../../framework/request-schema.ts'
import { type Evidence, parseEvidence } from './record.ts'
import { type Kept, maxAgeMs, maxRecords, victimOf } from './retention.ts'

const parseKept = field.object({
  evidence: parseEvidence,
  keptMs: field.number,
  isCopied: field.optional(field.boolean),
})

const fileOf = ({ node, id }: Evidence): string =>
  `${createHash('sha256').update(`${node}/${id}`).digest('hex').slice(0, 32)}.json`

/** The evidence on this node: in memory, and in one file for each record. */
export class EvidenceStore {
  readonly #records = new Map<string, Kept>()
  readonly #files = new KeyedMutex()

  constructor(
    private readonly directory: string,
    readonly isEncrypted: boolean,
  ) {}

  async load(): Promise<void> {
    // The directory is created with the first record.
    for (const file of await readdir(this.directory).catch(() => [])) {
      const kept = await Bun.file(join(this.directory, file))
        .json()
        .then((value) => parseKept(value, ''))
        .catch(() => undefined)
      // Other files are damaged, or left from an interrupted write.
      if (kept && fileOf(kept.evidence) === file) this.#records.set(file, kept)
      else await this.#remove(file)
    }
  }

  get all(): Kept[] {
    return [...this.#records.values()]
  }

  /** A record is replaced only once, when its agent has started again. */
  isNew(evidence: Evidence): boolean {
    const known = this.#records.get(fileOf(evidence))?.evidence
    return !known || (known.restartedMs === undefined && evidence.restartedMs !== undefined)
  }

  /** The record is in memory at once, unless `victimOf` drops it. Rejects if it cannot be written. */
  async put(kept: Kept): Promise<void> {
    const file = fileOf(kept.evidence)
    if (!this.#records.has(file) && this.#records.size >= maxRecords) {
      const victim = victimOf(this.all, kept)
      if (victim === kept) return
      void this.#remove(fileOf(victim.evidence))
    }
    this.#records.set(file, kept)
    const { evidence } = kept
    const lines = evidence.isEncrypted && !this.isEncrypted ? undefined : evidence.lines
    await this.#files.run(file, async () => {
      await mkdir(this.directory, { recursive: true, mode: 0o700 })
      await writeAtomically(join(this.directory, file), JSON.stringify({ ...kept, evidence: { ...evidence, lines } }))
    })
  }

  /** Returns the time until the next record expires. */
  async expire(nowMs: number): Promise<number | undefined> {
    for (const [file, { keptMs }] of this.#records) if (nowMs - keptMs >= maxAgeMs) await this.#remove(file)
    if (this.#records.size === 0) return undefined
    return Math.min(...this.all.map(({ keptMs }) => keptMs)) + maxAgeMs - nowMs
  }

  async #remove(file: string): Promise<void> {
    this.#records.delete(file)
    // A file that a read-only disk keeps is tried again after the next start.
    await this.#files.run(file, () => rm(join(this.directory, file), { force: true })).catch(() => {})
  }
}
