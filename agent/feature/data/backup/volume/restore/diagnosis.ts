import type { Backup, ReportProgress } from '../model/backup.ts'
import { ResticError } from '../restic/restic.ts'
import type { Found } from '../store/stores.ts'

const maxRemembered = 1000

/** Finds out whether a restore has failed because of damage, so that the destination warns and the next backup repairs it. */
export class Diagnosis {
  /** By the ID of a backup whose restore has failed: whether damage was found. A retry must not download it again and again. */
  readonly #verdicts = new Map<string, boolean>()

  assertRestorable(backup: Backup): void {
    if (backup.damage === 'certain' || (backup.damage && this.#verdicts.get(backup.id))) throw this.#damaged(backup)
  }

  #damaged({ time }: Backup): Error {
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
      throw isDamage && !isPartial ? this.#damaged(backup) : error
    })
    if (result.leftOut) await this.#isDamaged(backup, progress)
    return result
  }

  async #isDamaged({ id, damage, store, repository }: Found, progress: ReportProgress): Promise<boolean> {
    if (!damage && this.#verdicts.get(id) === false) return false
    progress('checking the backup')
    // If the check cannot run, restic's own error is the best explanation.
    const health = damage ? { damage } : await store.verify(repository).catch(() => undefined)
    if (this.#verdicts.size >= maxRemembered) this.#verdicts.clear()
    if (health) this.#verdicts.set(id, health.damage !== undefined)
    return health?.damage !== undefined
  }
}
