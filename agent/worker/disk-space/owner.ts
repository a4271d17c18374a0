import { stat, statfs } from 'node:fs/promises'
import { within } from '../../../mesh/clock/deadline.ts'
import { KeyedMutex } from '../../../mesh/concurrency/keyed-mutex.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Threshold } from '../model/eviction-thresholds.ts'
import type { EarlyPurges } from './early-purges.ts'
import {
  type Amount,
  type Candidate,
  canMeet,
  type DeletedVolume,
  type DiskSpace,
  isNothing,
  isRecent,
  missingFor,
  type Need,
  reliefOrder,
  removalOrder,
  sparingOrder,
} from './policy.ts'

/** A disk that hangs must not hold up the others. */
const statPatienceMs = 1000

export type Removable = Candidate & {
  /** 0 if it cannot be measured. */
  sizeBytes(): Promise<number> | number
  /** Logs and images remove only what is missing. Returns what was freed. */
  remove(missing: Amount): Promise<Amount>
}

/** Something that keeps data which may give way. It does not look at the disk's free space itself. */
export interface SpaceHolder {
  readonly directory: string
  removable(): Removable[]
  /** Regular work, such as expiry. Never rejects. */
  maintain?(): unknown
}

export interface DiskSpaceOptions {
  dataDirectory: string
  thresholds: readonly Threshold[]
  holders(): (SpaceHolder | undefined)[]
  /** Whether a PVC waits for the volume, which then never gives way. */
  isAwaited(volume: DeletedVolume): boolean
  earlyPurges: EarlyPurges
  log: Logger
  /** Replaces the measurement of the real disk. */
  diskSpace?(directory: string): Promise<DiskSpace>
}

/** Decides what leaves this node's disks when they fill. policy.ts has the rules. */
export class DiskSpaceOwner {
  readonly earlyPurges: EarlyPurges
  readonly #options: DiskSpaceOptions
  /** By device. */
  readonly #mutex = new KeyedMutex()
  /** The checks that are under way, by directory and by device. */
  readonly #checks = new Map<string | number, Promise<boolean>>()

  constructor(options: DiskSpaceOptions) {
    this.#options = options
    this.earlyPurges = options.earlyPurges
  }

  /** Relieves every disk that is nearly full. Resolves to whether it freed space on the data disk. Never rejects. */
  maintain(): Promise<boolean> {
    for (const holder of this.#options.holders()) void holder?.maintain?.()
    const directories = this.#stocks().map(({ directory }) => directory)
    if (directories.length === 0) return Promise.resolve(false)
    for (const directory of directories) void this.#check(directory)
    return this.#check(this.#options.dataDirectory)
  }

  /** What could be freed on a directory's disk. */
  async removableBytes(directory: string): Promise<number> {
    return sumOf(await sizesOf(await this.#removableOn((await stat(directory)).dev)))
  }

  /** Frees space on a directory's disk. Resolves to undefined if the need is met, and otherwise to what is in the way. */
  async makeRoom(directory: string, need: Need): Promise<string | undefined> {
    if (isNothing(await this.#missing(directory, need))) return undefined
    const { dev } = await stat(directory)
    return this.#mutex.run(String(dev), async () => {
      const all = await this.#removableOn(dev)
      const order = removalOrder(all, need)
      const spared = all.flatMap((one) => (one.kind === 'trash' && !order.includes(one) ? one.id : []))
      const sizes = await sizesOf(order)
      const removableBytes = sumOf(sizes)
      const disk = await this.#measure(directory)
      const missing = missingFor(need, disk, this.#options.thresholds)
      const room = { freeBytes: disk.bavail * disk.bsize, missingBytes: missing.bytes, removableBytes }
      if (!canMeet(need, { ...room, hasSparedTrash: spared.length > 0 })) {
        const purge = spared.length > 0 ? `, or delete data in the trash with skein volumes purge ${spared[0]}` : ''
        return `free ${Math.ceil((missing.bytes - removableBytes) / 2 ** 20)} MiB on the disk of ${directory}${purge}`
      }
      await this.#free(directory, need, sparingOrder(order, sizes, missing.bytes), missing)
      return undefined
    })
  }

  #check(directory: string): Promise<boolean> {
    const need: Need = { kind: 'shortage' }
    return this.#once(directory, async () => {
      if (isNothing(await this.#missing(directory, need))) return false
      const { dev } = await stat(directory)
      const relieve = async (): Promise<boolean> => {
        const all = removalOrder(await this.#removableOn(dev), need)
        const order = all.some(isRecent)
          ? reliefOrder(all, await sizesOf(all), await this.#measure(directory), this.#options.thresholds)
          : all
        return this.#free(directory, need, order, await this.#missing(directory, need))
      }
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
  async #free(directory: string, need: Need, order: readonly Removable[], initial: Amount): Promise<boolean> {
    let [missing, hasFreed] = [initial, false]
    for (const one of order) {
      if (isNothing(missing)) break
      // In a shortage, a volume that cannot be purged without quorum must not get pods evicted. Other needs can wait.
      const freed = await one.remove(missing).catch((error: unknown) => {
        if (need.kind !== 'shortage') throw error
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
        const removable = (holder?.removable() ?? []).filter(
          (one) => one.kind !== 'trash' || !this.#options.isAwaited(one),
        )
        return holder && removable.length > 0 ? { directory: holder.directory, removable } : []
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

async function sizesOf(all: readonly Removable[]): Promise<number[]> {
  const sizes: number[] = []
  for (const one of all) sizes.push(await one.sizeBytes())
  return sizes
}

const sumOf = (sizes: readonly number[]): number => sizes.reduce((sum, size) => sum + size, 0)
