import { within } from '../../../../../mesh/clock/deadline.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import { diskUsage } from '../../../../worker/volume/filesystem/disk-usage.ts'
import type { VolumeFolder } from '../../../../worker/volume/local-path/folder-report.ts'

interface Count {
  bytes?: number
  done: Promise<void>
  expiresMs: number
}

const waitMs = 2000

/** Counts the bytes of `local-path` folders on demand, one folder at a time. */
export class FolderUsage {
  #counts = new Map<string, Count>()
  readonly #turn = new Semaphore(1)

  /** By folder name. A count that takes too long continues, and its result is in a later response. */
  async of(folders: readonly VolumeFolder[]): Promise<Record<string, number | undefined>> {
    const counts = new Map(folders.map(({ name, path }) => [name, this.#refreshed(path, this.#counts.get(name))]))
    this.#counts = counts
    const all = Promise.all([...counts.values()].map(({ done }) => done))
    // The only failure is the deadline.
    await within(waitMs, all, () => new Error('still counting')).catch(() => {})
    return Object.fromEntries([...counts].map(([name, { bytes }]) => [name, bytes]))
  }

  #refreshed(path: string, last?: Count): Count {
    if (last && performance.now() < last.expiresMs) return last
    const measure = async () => {
      const startMs = performance.now()
      // The listing reports a missing folder.
      count.bytes = await diskUsage(path).catch(() => undefined)
      // Limits the counting of a large folder to a fiftieth of the time, however often users ask.
      count.expiresMs = startMs + 50 * (performance.now() - startMs)
    }
    const count: Count = { bytes: last?.bytes, expiresMs: Number.POSITIVE_INFINITY, done: this.#turn.run(measure) }
    return count
  }
}
