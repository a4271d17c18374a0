import { stat, statfs } from 'node:fs/promises'
import { within } from '../../../mesh/clock/deadline.ts'
import { KeyedMutex } from '../../../mesh/concurrency/keyed-mutex.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Threshold } from '../model/eviction-thresholds.ts'
import { type Amount, type DiskSpace, isNothing, missingFor, type Need } from './policy.ts'

/** A disk that hangs must not hold up the others. */
const statPatienceMs = 1000

export interface Removable {
  sizeBytes(): number
  /** Removes only what is missing. Returns what was freed. */
  remove(missing: Amount): Promise<Amount>
}

/**
 * Something that keeps data which may give way. The data of volumes never does, not even in the trash.
 * It does not look at the disk's free space itself.
 */
export interface SpaceHolder {
  readonly directory: string
  removable(): Removable[]
}

export interface DiskSpaceOptions {
  dataDirectory: string
  thresholds: readonly Threshold[]
  /** In the order in which they give way. */
  holders(): SpaceHolder[]
  /** Regular work that shares the timer of `maintain`, such as the expiry of the trash. */
  onCheck?(): void
  log: Logger
  /** Replaces the measurement of the real disk. */
  diskSpace?(directory: string): Promise<DiskSpace>
}

/** Decides what leaves this node's disks when they fill. policy.ts has the rules. */
export class DiskSpaceOwner {
  readonly #options: DiskSpaceOptions
  /** By device. */
  readonly #mutex = new KeyedMutex()
  /** The checks that are under way, by directory and by device. */
  readonly #checks = new Map<string | number, Promise<boolean>>()

  constructor(options: DiskSpaceOptions) {
    this.#options = options
  }

  /** Relieves every disk that is nearly full. Resolves to whether it freed space on the data disk. Never rejects. */
  maintain(): Promise<boolean> {
    this.#options.onCheck?.()
    const directories = this.#stocks().map(({ directory }) => directory)
    if (directories.length === 0) return Promise.resolve(false)
    for (const directory of directories) void this.#check(directory)
    return this.#check(this.#options.dataDirectory)
  }

  /** What could be freed on a directory's disk. */
  async removableBytes(directory: string): Promise<number> {
    return sizeOf(await this.#removableOn((await stat(directory)).dev))
  }

  /** Frees space on a directory's disk. Resolves to undefined if the need is met, and otherwise to what is in the way. */
  async makeRoom(directory: string, need: Need): Promise<string | undefined> {
    if (isNothing(await this.#missing(directory, need))) return undefined
    const { dev } = await stat(directory)
    return this.#mutex.run(String(dev), async () => {
      const all = await this.#removableOn(dev)
      const removableBytes = sizeOf(all)
      const disk = await this.#measure(directory)
      const missing = missingFor(need, disk, this.#options.thresholds)
      // A volume may use the margin above the eviction threshold.
      const fits = need.kind === 'volume' && disk.bavail * disk.bsize + removableBytes >= need.bytes
      // Nothing is removed for a need that would remain unmet.
      if (removableBytes < missing.bytes && !fits)
        return `free ${Math.ceil((missing.bytes - removableBytes) / 2 ** 20)} MiB on the disk of ${directory}`
      await this.#free(all, directory, need)
      return undefined
    })
  }

  #check(directory: string): Promise<boolean> {
    const need: Need = { kind: 'shortage' }
    return this.#once(directory, async () => {
      if (isNothing(await this.#missing(directory, need))) return false
      const { dev } = await stat(directory)
      const relieve = async (): Promise<boolean> => this.#free(await this.#removableOn(dev), directory, need)
      return this.#once(dev, () => this.#mutex.run(String(dev), relieve))
    })
  }

  #once(key: string | number, check: () => Promise<boolean>): Promise<boolean> {
    const running =
      this.#checks.get(key) ??
      check()
        .catch(this.#failed)
        .finally(() => this.#checks.delete(key))
    this.#checks.set(key, running)
    return running
  }

  /** Returns whether anything was freed. */
  async #free(order: readonly Removable[], directory: string, need: Need): Promise<boolean> {
    let [missing, hasFreed] = [await this.#missing(directory, need), false]
    for (const one of order) {
      if (isNothing(missing)) break
      const freed = await one.remove(missing).catch((error: unknown) => {
        this.#failed(error)
        return { bytes: 0, inodes: 0 }
      })
      hasFreed ||= !isNothing(freed)
      // Counted as well as measured: btrfs, XFS and ZFS report freed space late, and an image frees more than its size.
      const measured = await this.#missing(directory, need)
      missing = {
        bytes: Math.min(measured.bytes, missing.bytes - freed.bytes),
        inodes: Math.min(measured.inodes, missing.inodes - freed.inodes),
      }
    }
    return hasFreed
  }

  /** The holders that have something to remove. */
  #stocks(): { directory: string; removable: Removable[] }[] {
    return this.#options.holders().flatMap((holder) => {
      try {
        const removable = holder.removable()
        return removable.length > 0 ? { directory: holder.directory, removable } : []
      } catch (error) {
        this.#failed(error)
        return []
      }
    })
  }

  async #removableOn(device: number): Promise<Removable[]> {
    const found = this.#stocks().map(async ({ directory, removable }) => {
      const stats = await within(statPatienceMs, stat(directory), () => new Error('late')).catch(() => undefined)
      return stats?.dev === device ? removable : []
    })
    return (await Promise.all(found)).flat()
  }

  async #missing(directory: string, need: Need): Promise<Amount> {
    return missingFor(need, await this.#measure(directory), this.#options.thresholds)
  }

  #measure(directory: string): Promise<DiskSpace> {
    return this.#options.diskSpace?.(directory) ?? statfs(directory)
  }

  readonly #failed = (error: unknown): false => {
    this.#options.log.warn('failed to free disk space', { error: String(error) })
    return false
  }
}

const sizeOf = (all: readonly Removable[]): number => all.reduce((sum, one) => sum + one.sizeBytes(), 0)
