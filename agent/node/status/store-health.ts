import type { Warning } from '../../framework/warning.ts'
import { storeFailing } from './warnings.ts'

/** The result of one check of this node's store. */
export interface StoreSample {
  /** Why a read failed. */
  error: string | undefined
  revision: number
  /** Entries of the log that are known to be committed, and those applied here. */
  commit: number
  applied: number
}

export const storeCheckIntervalMs = 2500
/** 40 s, longer than a slow disk needs for a write. Counted in checks, so that a paused process does not seem stuck. */
const stuckLooks = 16

/** Detects a failed or stuck store from local information only. Pure. */
export class StoreHealth {
  warnings: Warning[] = []
  #position = ''
  #looksBehind = 0

  note({ error, revision, commit, applied }: StoreSample): void {
    const position = `${revision} ${applied}`
    this.#looksBehind = applied < commit && position === this.#position ? this.#looksBehind + 1 : 0
    this.#position = position
    this.warnings = error !== undefined || this.#looksBehind >= stuckLooks ? [storeFailing(error)] : []
  }
}
