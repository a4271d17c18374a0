import type { Backup, ReportProgress } from '../model/backup.ts'
import { ResticError } from '../restic/restic.ts'
import type { Found } from '../store/stores.ts'

const maxRemembered = 1000

/** Finds out whether a restore has failed because of damage, so that the destination warns and the next backup repairs it. */
export class Diagnosis {
  /** The backups that were found whole. A restore that is retried for another reason must not read them again and again. */
  readonly #whole = new Set<string>()

  damaged({ time }: Backup): Error {
    return new Error(
      `the backup of ${time} is damaged: add --partial to restore its intact files, or choose another backup with --id`,
    )
  }

  async explaining<T extends { leftOut?: object }>(
    restore: Promise<T>,
    backup: Found,
    progress: ReportProgress,
    isPartial = false,
  ): Promise<T> {
    const result = await restore.catch(async (error) => {
      const isDamage = error instanceof ResticError && (await this.#isDamaged(backup, progress))
      throw isDamage && !isPartial ? this.damaged(backup) : error
    })
    if (result.leftOut) await this.#isDamaged(backup, progress)
    return result
  }

  async #isDamaged({ id, damage, store, repository }: Found, progress: ReportProgress): Promise<boolean> {
    if (damage || this.#whole.has(id)) return damage !== undefined
    progress('checking the backup')
    // If the check cannot run, restic's own error is the best explanation.
    const health = await store.verify(repository).catch(() => undefined)
    if (this.#whole.size >= maxRemembered) this.#whole.clear()
    if (health && !health.damage) this.#whole.add(id)
    return health?.damage !== undefined
  }
}
