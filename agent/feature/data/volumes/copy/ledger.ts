import { readdir, readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { writeAtomically } from '../../../../../mesh/file/atomic-file.ts'
import { namesOf, type Version, versionPrefix } from '../decision/lineage.ts'
import type { Image } from '../image/image.ts'
import type { CopyRecord } from './decisions.ts'
import type { Freshness } from './lag.ts'

/** Stored inside the image's filesystem, so that a mirror has it too and a full resend replaces it with the snapshots. */
export interface Ledger {
  /** Oldest first. A snapshot is listed only once it is whole and on disk, and deleted only once it is no longer listed. */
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

export async function readLedger(image: Image): Promise<Ledger> {
  const text = await readFile(fileOf(image), 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
    return '{"versions":[]}'
  })
  // This fails if the file was absent only because the image is not mounted.
  const present = await snapshotNames(image)
  const ledger: Ledger = JSON.parse(text)
  return { ...ledger, versions: ledger.versions.filter(({ name }) => present.includes(name)) }
}

export async function writeLedger(image: Image, ledger: Ledger): Promise<void> {
  await writeAtomically(fileOf(image), JSON.stringify(ledger))
}

/** Serializes the changes to one volume's versions. */
export class LedgerStore {
  /** As last read or written. Reports use it, because a frozen mirror blocks reads. */
  cached: Readonly<Ledger> = { versions: [] }
  /** Until then, `cached` says nothing. */
  isLoaded = false
  readonly #image: () => Image
  readonly #mutex = new Semaphore(1)

  constructor(image: () => Image) {
    this.#image = image
  }

  /** Stores what `change` did to the ledger, unless it throws, and then deletes the snapshots of unlisted versions. */
  edit<T>(change: (ledger: Ledger, image: Image) => T | Promise<T>): Promise<T> {
    return this.#mutex.run(async () => {
      const image = this.#image()
      this.cached = await readLedger(image)
      this.isLoaded = true
      const ledger: Ledger = structuredClone(this.cached)
      try {
        const result = await change(ledger, image)
        if (!Bun.deepEquals(ledger, this.cached)) await writeLedger(image, ledger)
        this.cached = ledger
        return result
      } finally {
        await deleteUnlisted(image)
      }
    })
  }

  load(): Promise<Readonly<Ledger>> {
    return this.edit((ledger) => ledger)
  }
}

/** Reads the ledger again, because a failed write may or may not have replaced it. */
async function deleteUnlisted(image: Image): Promise<void> {
  const listed = namesOf((await readLedger(image)).versions)
  for (const name of await snapshotNames(image)) {
    if (name.startsWith(versionPrefix) && !listed.includes(name)) await image.deleteSnapshot(name)
  }
}
