import { existsSync, lstatSync, mkdirSync } from 'node:fs'
import { rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { EventSink } from '../../../../api/client/event/event-sink.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import type { EarlyPurges } from '../../disk-space/early-purges.ts'
import type { Removable, SpaceHolder } from '../../disk-space/owner.ts'
import type { Amount } from '../../disk-space/policy.ts'
import { diskUsage, inodesOf } from '../filesystem/disk-usage.ts'
import { TrashDirectory, type TrashRecord } from './trash-directory.ts'
import {
  excessVolume,
  type PurgeReason,
  purgeReasons,
  retentionMs,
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
  earlyPurges?: Pick<EarlyPurges, 'during'>
}

/** This node's deleted volumes. Their age is the time for which the node has run since, so a wrong date expires nothing. */
export class VolumeTrash implements SpaceHolder {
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
  readonly #sizes = new WeakMap<TrashRecord, Promise<number | undefined>>()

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
          return this.#remove({ ...origin, id: origin.volume, ageMs: 0 }, 'disk-pressure', () =>
            this.#storage.remove(folder),
          )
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

  /** Purges what has expired. Never rejects. */
  async maintain(): Promise<void> {
    const nowMs = this.context.clock.monotonicMs()
    if (nowMs < this.#nextExpiryMs || this.#isAbsent) return
    this.#nextExpiryMs = nowMs + expiryIntervalMs
    await this.#change(() => this.#expire()).catch(this.#failed)
  }

  removable(): Removable[] {
    if (this.#isAbsent) return []
    return [...this.#state.records].map(([id, record]) => ({
      kind: 'trash',
      id,
      claim: record.owner,
      ageMs: this.#uptimeMs - record.uptimeMs,
      sizeBytes: async () => (await this.#bytesOf(id, record)) ?? 0,
      remove: (missing) => this.#change(() => this.#giveWay(id, record, missing)),
    }))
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

  /** Measured once, because nothing writes to the trash. */
  #bytesOf(id: string, record: TrashRecord): Promise<number | undefined> {
    if (!this.#sizes.has(record))
      this.#sizes.set(
        record,
        diskUsage(this.#disk.dataOf(id)).catch(() => undefined),
      )
    return this.#sizes.get(record)!
  }

  async #giveWay(id: string, record: TrashRecord, missing: Amount): Promise<Amount> {
    // It may have been restored meanwhile, and even deleted again.
    if (this.#state.records.get(id)?.uptimeMs !== record.uptimeMs) return { bytes: 0, inodes: 0 }
    const data = this.#disk.dataOf(id)
    // An unreadable volume counts as enough.
    const bytes = await diskUsage(data, (sum) => sum >= missing.bytes).catch(() => missing.bytes)
    const inodes = await diskUsage(data, (sum) => sum >= missing.inodes, inodesOf).catch(() => missing.inodes)
    await this.#purge(id, 'disk-pressure')
    return { bytes, inodes }
  }

  async #expire(): Promise<void> {
    for (const id of this.#disk.incomplete()) await this.#disk.remove(id).catch(this.#failed)
    for (const { id, remainingMs } of this.list()) if (remainingMs === 0) await this.#purge(id, 'expired')
    if (this.#state.records.size > 0) await this.#disk.saveUptime(this.#uptimeMs)
  }

  async #purge(id: string, reason: PurgeReason): Promise<void> {
    const record = this.get(id)
    this.#state.records.delete(id)
    await this.#remove({ ...record, id, ageMs: this.#uptimeMs - record.uptimeMs }, reason, () => this.#disk.remove(id))
  }

  async #remove(
    { volume, owner, id, ageMs }: VolumeOrigin & { id: string; ageMs: number },
    reason: PurgeReason,
    remove: () => Promise<void>,
  ): Promise<void> {
    const { nodeName, log, events, earlyPurges } = this.context
    await (earlyPurges && reason !== 'command' ? earlyPurges.during({ id, claim: owner, ageMs }, remove) : remove())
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
