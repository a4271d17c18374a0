import { existsSync, lstatSync, mkdirSync } from 'node:fs'
import { rmdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import type { EventSink } from '../../../../api/client/event/event-sink.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { Threshold } from '../../model/eviction-thresholds.ts'
import { diskUsage, inodesOf } from '../filesystem/disk-usage.ts'
import { TrashDirectory, type TrashRecord } from './trash-directory.ts'
import {
  type DiskSpace,
  excessVolume,
  type PurgeReason,
  purgeReasons,
  retentionMs,
  shortage,
  type TrashedVolume,
  type VolumeOrigin,
} from './trash-policy.ts'

const expiryIntervalMs = 3_600_000

export interface TrashContext {
  nodeName: string
  clock: Clock
  log: Logger
  events?: EventSink
  /** Absent for the default directory, which is always there. */
  isMounted?(): boolean
  /** Replaces the measurement of the real disk. */
  diskSpace?(): Promise<DiskSpace>
}

/** This node's deleted volumes. Their age is the time for which the node has run since, so a wrong date expires nothing. */
export class VolumeTrash {
  /** Since the start. */
  readonly purgedCounts: Record<PurgeReason, number> = { expired: 0, 'disk-pressure': 0, limit: 0, command: 0 }
  readonly #storage: OwnDirectory
  readonly #disk: TrashDirectory
  readonly #lock = new Semaphore(1)
  #loaded: { records: Map<string, TrashRecord>; offsetMs: number } | undefined
  readonly #startedMs: number
  /** The uptime counter minus the monotonic clock. It is kept when the records are read again. */
  #offsetMs: number | undefined
  #nextExpiryMs = Number.NEGATIVE_INFINITY
  #maintenance: Promise<boolean> | undefined

  /** @param directory contains the volumes' folders */
  constructor(
    readonly directory: string,
    private readonly context: TrashContext,
  ) {
    mkdirSync(directory, { recursive: true })
    this.#startedMs = context.clock.monotonicMs()
    this.#storage = new OwnDirectory(directory)
    this.#disk = new TrashDirectory(this.#storage)
  }

  /** Throws while the disk is absent, because its empty mount point says nothing about the volumes. */
  assertMounted(): void {
    if (this.#isAbsent) throw new AdminRefusal(`the disk of ${this.directory} is not mounted: mount it and try again`)
  }

  get #isAbsent(): boolean {
    return this.context.isMounted?.() === false
  }

  /** Oldest first. */
  list(): TrashedVolume[] {
    if (this.#isAbsent) return []
    const nowMs = this.#uptimeMs
    return [...this.#state.records]
      .sort(([, a], [, b]) => a.uptimeMs - b.uptimeMs)
      .map(([id, { uptimeMs, ...record }]) => ({
        ...record,
        id,
        remainingMs: Math.max(0, Math.round(uptimeMs + retentionMs - nowMs)),
      }))
  }

  /** Throws AdminRefusal if there is no such volume. */
  get(id: string): TrashRecord {
    this.assertMounted()
    const record = this.#state.records.get(id)
    if (!record) throw new AdminRefusal(`${id} is not in the trash; see skein volumes list`)
    return record
  }

  /** Moves a volume's folder into the trash durably. A link or an empty folder is just removed. */
  add(origin: VolumeOrigin): Promise<void> {
    return this.#change(async () => {
      this.assertMounted()
      const folder = join(this.#storage.path, origin.volume)
      if (!lstatSync(folder, { throwIfNoEntry: false })?.isDirectory()) return this.#storage.remove(folder)
      // Succeeds only if the folder is empty.
      if (
        await rmdir(folder).then(
          () => true,
          () => false,
        )
      )
        return
      while (!(await this.#addIfRoom(origin))) {
        const [oldest] = this.list()
        if (!oldest) {
          this.#report(origin, 'disk-pressure')
          return this.#storage.remove(folder)
        }
        await this.#purge(oldest.id, 'disk-pressure')
      }
      const excess = excessVolume(this.list())
      if (excess) await this.#purge(excess.id, 'limit')
    })
  }

  /** Moves a volume's folder back. It never replaces another folder. */
  takeOut(id: string): Promise<void> {
    return this.#change(async () => {
      const { volume } = this.get(id)
      const folder = join(this.directory, volume)
      if (existsSync(folder))
        throw new AdminRefusal(`${folder} exists again: copy the files that you need from ${this.#disk.dataOf(id)}`)
      await this.#disk.moveOut(id, volume)
      this.#state.records.delete(id)
      await this.#disk.remove(id)
      this.context.log.info('local volume restored from the trash', { volume })
    })
  }

  purge(id: string): Promise<void> {
    return this.#change(() => this.#purge(id, 'command'))
  }

  /** Purges what the disk has no room for, and what has expired. Resolves to whether it made room. Never rejects. */
  maintain(thresholds: readonly Threshold[]): Promise<boolean> {
    this.#maintenance ??= this.#change(async () => {
      if (this.#isAbsent) return false
      const madeRoom = await this.#makeRoom(thresholds)
      await this.#expire().catch(this.#failed)
      return madeRoom
    })
      .catch(this.#failed)
      .finally(() => {
        this.#maintenance = undefined
      })
    return this.#maintenance
  }

  readonly #failed = (error: unknown): false => {
    this.context.log.warn('failed to clean up the volume trash', { error: String(error) })
    return false
  }

  /** Read at first use, so that a failing disk does not prevent the node's start. */
  get #state() {
    if (!this.#loaded) {
      const { records, uptimeMs } = this.#disk.read()
      this.#offsetMs ??= uptimeMs - this.#startedMs
      this.#loaded = { records, offsetMs: this.#offsetMs }
    }
    return this.#loaded
  }

  get #uptimeMs(): number {
    return this.#state.offsetMs + this.context.clock.monotonicMs()
  }

  #change<T>(work: () => Promise<T>): Promise<T> {
    return this.#lock.run(() =>
      work().catch((error) => {
        // Only the disk knows how far the change got.
        if (!(error instanceof AdminRefusal)) this.#loaded = undefined
        throw error
      }),
    )
  }

  async #addIfRoom(origin: VolumeOrigin): Promise<boolean> {
    const record = {
      ...origin,
      deletedAt: new Date(this.context.clock.nowMs()).toISOString(),
      uptimeMs: this.#uptimeMs,
    }
    try {
      this.#state.records.set(await this.#disk.add(record), record)
      return true
    } catch (error) {
      if (['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')) return false
      throw error
    }
  }

  async #makeRoom(thresholds: readonly Threshold[]): Promise<boolean> {
    if (this.#state.records.size === 0) return false
    let { bytes, inodes } = shortage(await (this.context.diskSpace?.() ?? statfs(this.directory)), thresholds)
    if (bytes <= 0 && inodes <= 0) return false
    for (const { id } of this.list()) {
      // Counted here, because btrfs, XFS and ZFS report freed space late. An unreadable volume counts as enough.
      const data = this.#disk.dataOf(id)
      bytes -= await diskUsage(data, (sum) => sum >= bytes).catch(() => bytes)
      inodes -= await diskUsage(data, (sum) => sum >= inodes, inodesOf).catch(() => inodes)
      await this.#purge(id, 'disk-pressure')
      if (bytes <= 0 && inodes <= 0) break
    }
    return true
  }

  async #expire(): Promise<void> {
    const nowMs = this.context.clock.monotonicMs()
    if (nowMs < this.#nextExpiryMs) return
    this.#nextExpiryMs = nowMs + expiryIntervalMs
    for (const id of this.#disk.incomplete()) await this.#disk.remove(id).catch(this.#failed)
    for (const { id, remainingMs } of this.list()) if (remainingMs === 0) await this.#purge(id, 'expired')
    if (this.#state.records.size > 0) await this.#disk.saveUptime(this.#uptimeMs)
  }

  async #purge(id: string, reason: PurgeReason): Promise<void> {
    const record = this.get(id)
    this.#state.records.delete(id)
    await this.#disk.remove(id)
    this.#report(record, reason)
  }

  #report({ volume, owner }: VolumeOrigin, reason: PurgeReason): void {
    const { nodeName, log, events } = this.context
    this.purgedCounts[reason]++
    log.info('deleted volume purged', { volume, reason })
    const claim = owner ? ` of PVC ${owner.namespace}/${owner.name}` : ''
    events?.record({
      object: { apiVersion: 'v1', kind: 'Node', metadata: { name: nodeName, uid: nodeName } },
      type: reason === 'expired' || reason === 'command' ? 'Normal' : 'Warning',
      reason: 'VolumePurged',
      message: `The deleted volume ${volume}${claim} was removed permanently, because ${purgeReasons[reason]}`,
      component: 'local-path',
      host: nodeName,
    })
  }
}
