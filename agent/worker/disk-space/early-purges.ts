import { readFileSync } from 'node:fs'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import type { Warning } from '../../framework/warning.ts'
import { type DeletedVolume, recentMs } from './policy.ts'
import { trashPurgedEarly } from './warnings.ts'

/** Beyond this, the oldest warning ends early. */
const maxEntries = 20

interface Entry {
  id: string
  /** `NAMESPACE/NAME` */
  pvc?: string
  atMs: number
}

/** Warns for a day of each volume that was purged within a day of its deletion, also after a restart. */
export class EarlyPurges {
  #entries: Entry[]
  readonly #lock = new Semaphore(1)

  constructor(
    private readonly file: string,
    private readonly clock: Pick<Clock, 'nowMs'>,
  ) {
    this.#entries = readEntries(file)
  }

  get warnings(): Warning[] {
    return this.#current().map(({ id, pvc }) => trashPurgedEarly(id, pvc))
  }

  /** Runs a purge that no person has asked for. The warning is stored first, so that a crash cannot hide the purge. */
  async during(volume: DeletedVolume, purge: () => Promise<void>): Promise<void> {
    const { id, claim, ageMs } = volume
    if (ageMs >= recentMs) return purge()
    const entry = { id, pvc: claim && `${claim.namespace}/${claim.name}`, atMs: this.clock.nowMs() }
    this.#entries = [...this.#current().filter((other) => other.id !== id), entry].slice(-maxEntries)
    const isSaved = await this.#save()
    await purge()
    if (!isSaved) await this.#save()
  }

  #current(): Entry[] {
    return this.#entries.filter(({ atMs }) => this.clock.nowMs() - atMs < recentMs)
  }

  /** On a full disk, the warning is only in memory until the purge has made room. */
  #save(): Promise<boolean> {
    return this.#lock
      .run(() => writeAtomically(this.file, JSON.stringify(this.#entries)))
      .then(
        () => true,
        () => false,
      )
  }
}

function readEntries(file: string): Entry[] {
  try {
    return (JSON.parse(readFileSync(file, 'utf8')) as Entry[]).filter(({ id }) => typeof id === 'string')
  } catch {
    // Most nodes have no such file, and a damaged one must not prevent the start.
    return []
  }
}
