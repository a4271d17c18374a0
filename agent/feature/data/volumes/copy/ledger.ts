import { readdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { writeAtomically } from '../../../../../mesh/file/atomic-file.ts'
import { namesOf, type Version, versionPrefix } from '../decision/lineage.ts'
import type { Image } from '../image/image.ts'
import type { CopyRecord } from './decisions.ts'
import { deferMs, mayDefer } from './deferral.ts'
import type { Freshness } from './lag.ts'

/** Stored inside the image's filesystem, so that a mirror has it too and a full resend replaces it with the snapshots. */
export interface Ledger {
  /** Oldest first. A snapshot is listed only once it is whole and on disk. Reading leaves out those that were deleted. */
  versions: Version[]
  /** Of a primary: the version from which `data` descends. Its snapshot may have been dropped. */
  head?: Version
  primary?: { epoch: number; copies: Record<string, CopyRecord>; currentUntilMs: Record<string, number> }
  /** Of a copy: the version to promote, unless a newer set is complete. */
  settled?: string
  freshness?: Freshness
  /** The last epoch with whose primary the versions were compared. */
  comparedEpoch?: number
  /** The last version that was kept as diverged, so that it is not kept again after it was purged. */
  lastDiverged?: string
  scrubbedAtMs?: number
  /** The last scrub found errors that it could not repair. */
  isDamaged?: boolean
}

export const snapshotPath = (image: Image, name: string): string => join(dirname(image.dataPath), 'snapshots', name)
export const snapshotNames = (image: Image): Promise<string[]> => readdir(snapshotPath(image, ''))
const fileOf = (image: Image): string => join(dirname(image.dataPath), 'copies.json')

function readText(image: Image): Promise<string> {
  return readFile(fileOf(image), 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
    return '{"versions":[]}'
  })
}

function withVersions(ledger: Ledger, present: string[]): Ledger {
  return { ...ledger, versions: ledger.versions.filter(({ name }) => present.includes(name)) }
}

/** Without deferred changes. Fails if the image is not mounted. */
export async function readLedger(image: Image): Promise<Ledger> {
  return withVersions(JSON.parse(await readText(image)), await snapshotNames(image))
}

export async function writeLedger(image: Image, ledger: Ledger): Promise<void> {
  await writeAtomically(fileOf(image), JSON.stringify(ledger))
}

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
    await this.#mutex.run(write).catch(() => {
      // Nothing depends on these changes, and the next edit that must be written reports the fault.
    })
  }

  async #read(image: Image): Promise<{ text: string; current: Ledger }> {
    const text = await readText(image)
    if (this.#deferred?.image !== image || this.#deferred.text !== text) this.#deferred = undefined
    return { text, current: withVersions(this.#deferred?.ledger ?? JSON.parse(text), await snapshotNames(image)) }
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
    for (const name of await snapshotNames(image)) {
      if (name.startsWith(versionPrefix) && !listed.includes(name)) await image.discardVersion(name)
    }
  }
}
