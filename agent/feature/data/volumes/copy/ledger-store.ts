import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { namesOf, versionPrefix } from '../decision/lineage.ts'
import type { Image } from '../image/image.ts'
import { type Ledger, readLedger, writeLedger } from './ledger.ts'

/** Serializes the changes to one volume's versions. */
export class LedgerStore {
  /** As last read or changed. Reports use it, because a frozen mirror blocks reads. */
  cached: Readonly<Ledger> = { versions: [] }
  /** Until then, `cached` says nothing. */
  isLoaded = false
  readonly #image: () => Image
  readonly #mutex = new Semaphore(1)

  constructor(image: () => Image) {
    this.#image = image
  }

  /**
   * Applies what `change` did to the ledger, unless it throws, and then deletes the snapshots of unlisted versions. The change is on
   * disk when the promise resolves.
   */
  edit<T>(change: (ledger: Ledger, image: Image) => T | Promise<T>): Promise<T> {
    return this.#mutex.run(async () => {
      const image = this.#image()
      const current = await readLedger(image)
      this.cached = current
      this.isLoaded = true
      const ledger: Ledger = structuredClone(current)
      try {
        const result = await change(ledger, image)
        if (!Bun.deepEquals(ledger, current)) await writeLedger(image, ledger)
        this.cached = ledger
        return result
      } finally {
        await this.#deleteUnlisted(image)
      }
    })
  }

  load(): Promise<Readonly<Ledger>> {
    return this.edit((ledger) => ledger)
  }

  /** Reads the ledger again, because a failed write may or may not have replaced it. */
  async #deleteUnlisted(image: Image): Promise<void> {
    const listed = namesOf((await readLedger(image)).versions)
    for (const name of await image.snapshotNames()) {
      if (name.startsWith(versionPrefix) && !listed.includes(name)) await image.deleteSnapshot(name)
    }
  }
}
