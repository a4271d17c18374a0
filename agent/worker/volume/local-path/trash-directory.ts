import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { mkdir, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory, writeAtomically } from '../../../../mesh/file/atomic-file.ts'
import type { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import type { VolumeOrigin } from './trash-policy.ts'

export const trashName = '.trash'
const uptimeName = '.uptime'

export interface TrashRecord extends VolumeOrigin {
  deletedAt?: string
  /** The trash's uptime counter at the deletion. */
  uptimeMs: number
}

/**
 * The trash on disk: `.trash/ID/record.json` and `.trash/ID/data` beside the volumes. An entry counts only if it has both. The
 * record is written first and removed first, so a crash neither loses a volume nor offers a half-deleted one.
 * The caller makes one change at a time.
 */
export class TrashDirectory {
  readonly #path: string

  constructor(private readonly storage: OwnDirectory) {
    this.#path = join(storage.path, trashName)
  }

  dataOf(id: string): string {
    return join(this.#path, id, 'data')
  }

  read(): { records: Map<string, TrashRecord>; uptimeMs: number } {
    const saved = readJson(join(this.#path, uptimeName))
    const found = this.#ids()
      .filter((id) => this.#isComplete(id))
      .map((id) => {
        const record = readJson(this.#recordOf(id)) as TrashRecord | undefined
        return {
          id,
          record: typeof record?.volume === 'string' && Number.isFinite(record.uptimeMs) ? record : undefined,
        }
      })
    const uptimeMs = Math.max(
      typeof saved === 'number' ? saved : 0,
      ...found.map(({ record }) => record?.uptimeMs ?? 0),
    )
    return { records: new Map(found.map(({ id, record }) => [id, record ?? { volume: id, uptimeMs }])), uptimeMs }
  }

  saveUptime(uptimeMs: number): Promise<void> {
    return writeJson(join(this.#path, uptimeName), uptimeMs)
  }

  /** Moves the volume's folder in, and returns the ID. */
  async add(record: TrashRecord): Promise<string> {
    let id = record.volume
    for (let count = 2; existsSync(this.dataOf(id)); count++) id = `${record.volume}.${count}`
    await mkdir(join(this.#path, id), { recursive: true, mode: 0o700 })
    await writeJson(this.#recordOf(id), record)
    for (const parent of [this.#path, this.storage.path]) await syncDirectory(parent)
    await move(join(this.storage.path, record.volume), this.dataOf(id))
    return id
  }

  moveOut(id: string, volume: string): Promise<void> {
    return move(this.dataOf(id), join(this.storage.path, volume))
  }

  /** Needs no free space. */
  async remove(id: string): Promise<void> {
    if (!existsSync(join(this.#path, id))) return
    await rm(this.#recordOf(id), { force: true })
    await syncDirectory(join(this.#path, id))
    await this.storage.remove(join(this.#path, id))
    if (this.#ids().length === 0) await this.storage.remove(this.#path)
  }

  /** What interrupted changes have left. */
  incomplete(): string[] {
    return this.#ids().filter((id) => !this.#isComplete(id))
  }

  #ids(): string[] {
    if (!existsSync(this.#path)) return []
    return readdirSync(this.#path, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? entry.name : []))
  }

  /** Throws on a read error, which must not make an entry look like a leftover. */
  #isComplete(id: string): boolean {
    const names = readdirSync(join(this.#path, id))
    return names.includes('record.json') && names.includes('data')
  }

  #recordOf(id: string): string {
    return join(this.#path, id, 'record.json')
  }
}

function readJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'))
  } catch {
    // A damaged record or counter only makes the data stay longer.
    return undefined
  }
}

const writeJson = (path: string, value: unknown): Promise<void> => writeAtomically(path, JSON.stringify(value))

async function move(from: string, to: string): Promise<void> {
  await rename(from, to)
  for (const parent of new Set([dirname(to), dirname(from)])) await syncDirectory(parent)
}
