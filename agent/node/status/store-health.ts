import type { Warning } from '../../framework/warning.ts'
import { storeFailing } from './warnings.ts'

/** What one look at this node's store finds. */
export interface StoreSample {
  /** Why a read failed. */
  error: string | undefined
  revision: number
  /** Entries of the log that are known to be committed, and those applied here. */
  commit: number
  applied: number
}

export const storeCheckIntervalMs = 2500
/** 40 s, longer than a slow disk takes for one write. Counted in looks, so that a process that stood still is not judged. */
const stuckLooks = 16

/** Judges this node's store without a message to any other node. Pure. */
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
