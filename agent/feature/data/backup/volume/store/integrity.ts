import type { Clock } from '../../../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../../../mesh/logger/logger.ts'
import { printable } from '../../../../../../mesh/logger/printable.ts'
import type { Health } from '../model/backup.ts'
import { collect, type RepositoryFiles } from '../restic/files.ts'
import { Overlay } from '../restic/overlay.ts'
import { findDamage, findIncomplete, repair } from '../restic/repair.ts'
import type { Restic } from '../restic/restic.ts'
import type { UseDestination } from './connection.ts'

/** The file `_check` of a repository. It is in the destination, so that it outlives the cluster and all nodes share it. */
interface CheckRecord extends Health {
  checkedMs: number
  /** Counts the scheduled checks. It selects the next slice, so that no clock can skip one. */
  count: number
  /** Set from the finding of damage until its repair. */
  packs?: string[]
}

export interface IntegrityOptions {
  name: string
  use: UseDestination
  restic: Restic
  clock: Clock
  log: Logger
  /** The folder of the repositories. */
  folder: string
  files(repository: string, access: 'append' | 'full'): RepositoryFiles
}

const slices = 8
const intervalMs = 7 * 24 * 3600_000

/** Checks and repairs the repositories of one destination. The caller works on one repository at a time. */
export class Integrity {
  /** The reasons by repository, as last read or written. */
  readonly damaged = new Map<string, string>()
  readonly #options: IntegrityOptions

  constructor(options: IntegrityOptions) {
    this.#options = options
  }

  async health(repository: string): Promise<Health> {
    const { damage, incomplete } = await this.#read(repository)
    return { damage, incomplete }
  }

  /** For a repository that is new or has no backup left. */
  reset(repository: string): Promise<void> {
    return this.#write(repository, { checkedMs: this.#options.clock.nowMs(), count: 0, incomplete: [] })
  }

  /** Reads one slice of the data each week. Damage in a slice makes it read the rest. */
  async checkIfDue(repository: string): Promise<void> {
    const { restic, clock } = this.#options
    const record = await this.#read(repository)
    if (record.damage || Math.abs(clock.nowMs() - record.checkedMs) < intervalMs) return
    const subset = `${(record.count % slices) + 1}/${slices}`
    if (await findDamage(restic, this.#withoutIncomplete(repository, record), subset)) await this.verify(repository)
    else await this.#write(repository, { ...record, checkedMs: clock.nowMs(), count: record.count + 1 })
  }

  /** Reads all data. */
  async verify(repository: string): Promise<Health> {
    const { restic, clock, log, name } = this.#options
    const record = await this.#read(repository)
    const { reason: damage, packs } = (await findDamage(restic, this.#withoutIncomplete(repository, record))) ?? {}
    if (damage) log.warn('volume backups are damaged', { repository, destination: name, error: damage })
    // A destination that is full or read-only must not hide the result.
    await this.#write(repository, { ...record, checkedMs: clock.nowMs(), damage, packs }).catch((error: Error) =>
      log.warn('the check of volume backups was not recorded', { repository, destination: name, error: error.message }),
    )
    return { damage, incomplete: record.incomplete }
  }

  /** Called before a backup. */
  async repair(repository: string): Promise<void> {
    const { restic, files } = this.#options
    const { packs, ...record } = await this.#read(repository)
    if (packs === undefined) return
    await repair(restic, files(repository, 'full'), packs).catch(({ message }: Error) => {
      throw new Error(`${repository} is damaged and was not repaired (${message}): move its folder away to start anew`)
    })
    await this.#write(repository, record)
  }

  /** Called after a backup. Notes the backups that still lack data. The damage is over unless `newest` is among them. */
  async settle(repository: string, newest: string | undefined): Promise<Health> {
    const { restic, files } = this.#options
    const record = await this.#read(repository)
    if (record.packs || (!record.damage && record.incomplete.length === 0)) return record
    const incomplete = await findIncomplete(restic, files(repository, 'append'))
    const damage = newest !== undefined && incomplete.includes(newest) ? record.damage : undefined
    await this.#write(repository, { ...record, damage, incomplete })
    return { damage, incomplete }
  }

  /** The known gaps in these snapshots must not hide new damage. */
  #withoutIncomplete(repository: string, { incomplete }: Health): RepositoryFiles {
    const hidden = incomplete.map((id) => `snapshots/${id}`)
    return new Overlay(this.#options.files(repository, 'append'), hidden)
  }

  async #read(repository: string): Promise<CheckRecord> {
    const path = this.#pathOf(repository)
    const content = await this.#options.use(async (destination) =>
      (await destination.sizeOf(path)) ? collect(destination.read(path)) : undefined,
    )
    return this.#note(repository, parseRecord(content?.toString() ?? '{}'))
  }

  async #write(repository: string, record: CheckRecord): Promise<void> {
    const content = new Blob([JSON.stringify(this.#note(repository, record))])
    await this.#options.use((destination) => destination.write(this.#pathOf(repository), content.stream()))
  }

  #note(repository: string, record: CheckRecord): CheckRecord {
    if (record.damage) this.damaged.set(repository, record.damage)
    else this.damaged.delete(repository)
    return record
  }

  #pathOf(repository: string): string {
    return `${this.#options.folder}/${repository}/_check`
  }
}

/** The file is not authenticated, and may be damaged too. Without it, a check is due at once. */
function parseRecord(text: string): CheckRecord {
  const ids = (list: unknown[]): string[] => list.map(String).filter((id) => /^[0-9a-f]{64}$/.test(id))
  try {
    const { checkedMs, count, damage, packs, incomplete = [] } = JSON.parse(text)
    return {
      checkedMs: Number(checkedMs) || 0,
      count: Number(count) >>> 0,
      damage: damage && printable(damage).slice(0, 300),
      packs: packs && ids(packs),
      incomplete: ids(incomplete),
    }
  } catch {
    return { checkedMs: 0, count: 0, incomplete: [] }
  }
}
