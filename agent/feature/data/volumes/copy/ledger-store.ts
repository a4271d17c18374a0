import { within } from '../../../../../mesh/clock/deadline.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { namesOf, versionPrefix } from '../decision/lineage.ts'
import type { Image } from '../image/image.ts'
import { deferMs, mayDefer } from './deferral.ts'
import { type Ledger, readText, withVersions, writeLedger } from './ledger.ts'

/** A hung disk must not keep the volume's holder from stopping. */
const flushPatienceMs = 2000

/** Serializes the changes to one volume's versions. */
export class LedgerStore {
  /** As last read or changed. Reports use it, because a frozen mirror blocks reads. */
  cached: Readonly<Ledger> = { versions: [] }
  /** Until then, `cached` says nothing. */
  isLoaded = false
  readonly #image: () => Image
  readonly #mutex = new Semaphore(1)
  /** Valid only for this image, and while its file has this text. */
  #deferred: { image: Image; text: string; ledger: Ledger } | undefined
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(image: () => Image) {
    this.#image = image
  }

  /**
   * Applies what `change` did to the ledger, unless it throws, and then deletes the snapshots of unlisted versions. The change is on
   * disk when the promise resolves, unless `mayDefer` allows otherwise.
   */
  edit<T>(change: (ledger: Ledger, image: Image) => T | Promise<T>): Promise<T> {
    return this.#mutex.run(async () => {
      const image = this.#image()
      const { text, current } = await this.#read(image)
      this.cached = current
      this.isLoaded = true
      const ledger: Ledger = structuredClone(current)
      try {
        const result = await change(ledger, image)
        if (!Bun.deepEquals(ledger, current)) await this.#store(image, text, ledger)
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

  /** Tries to write the deferred changes. */
  async flush(): Promise<void> {
    this.#stopTimer()
    if (!this.#deferred) return
    const write = async (): Promise<void> => {
      const image = this.#image()
      const { current } = await this.#read(image)
      if (this.#deferred) await writeLedger(image, current)
      this.#deferred = undefined
    }
    await within(flushPatienceMs, this.#mutex.run(write), () => new Error('the disk does not respond')).catch(() => {
      // Nothing depends on these changes, and the next edit that must be written reports the fault.
    })
  }

  async #read(image: Image): Promise<{ text: string; current: Ledger }> {
    const text = await readText(image)
    if (this.#deferred?.image !== image || this.#deferred.text !== text) this.#deferred = undefined
    return { text, current: withVersions(this.#deferred?.ledger ?? JSON.parse(text), await image.snapshotNames()) }
  }

  async #store(image: Image, text: string, ledger: Ledger): Promise<void> {
    // A mirror may be frozen by the time of the flush.
    if (!image.record.isLayered && mayDefer(JSON.parse(text), ledger)) {
      this.#deferred = { image, text, ledger }
      this.#timer ??= setTimeout(() => void this.flush(), deferMs).unref()
      return
    }
    await writeLedger(image, ledger)
    this.#deferred = undefined
    this.#stopTimer()
  }

  #stopTimer(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
  }

  /** Reads the ledger again, because a failed write may or may not have replaced it. */
  async #deleteUnlisted(image: Image): Promise<void> {
    const listed = namesOf((await this.#read(image)).current.versions)
    for (const name of await image.snapshotNames()) {
      if (name.startsWith(versionPrefix) && !listed.includes(name)) await image.deleteSnapshot(name)
    }
  }
}
