import { existsSync, lstatSync, mkdirSync } from 'node:fs'
import { rmdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { EventSink } from '../../../../api/client/event/event-sink.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../../mesh/removal/own-directory.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { TrashDirectory, type TrashRecord } from './trash-directory.ts'
import { type PurgeReason, purgeReasons, retentionMs, type TrashedVolume, type VolumeOrigin } from './trash-policy.ts'

const expiryIntervalMs = 3_600_000

export interface TrashContext {
  nodeName: string
  clock: Clock
  log: Logger
  events?: EventSink
  /** Absent for the default directory, which is always there. */
  isMounted?(): boolean
}

/** This node's deleted volumes. Their age is the time for which the node has run since, so a wrong date expires nothing. */
export class VolumeTrash {
  /** Since the start. */
  readonly purgedCounts: Record<PurgeReason, number> = { expired: 0, command: 0 }
  readonly #storage: OwnDirectory
  readonly #disk: TrashDirectory
  readonly #lock = new Semaphore(1)
  #loaded: { records: Map<string, TrashRecord>; offsetMs: number } | undefined
  readonly #startedMs: number
  /** The uptime counter minus the monotonic clock. It is kept when the records are read again. */
  #offsetMs: number | undefined
  #nextExpiryMs = Number.NEGATIVE_INFINITY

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

  /** Moves a volume's folder into the trash durably. A link or an empty folder is just removed. On a full disk, it rejects and the folder stays. */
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
      const deletedAt = new Date(this.context.clock.nowMs()).toISOString()
      const record = { ...origin, deletedAt, uptimeMs: this.#uptimeMs }
      const id = await this.#disk.add(record).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOSPC' && error.code !== 'EDQUOT') throw error
        throw new Error(`the disk is too full to move ${folder} to the trash: free some space, or delete that folder`)
      })
      this.#state.records.set(id, record)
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

  async #expire(): Promise<void> {
    for (const id of this.#disk.incomplete()) await this.#disk.remove(id).catch(this.#failed)
    for (const { id, remainingMs } of this.list()) if (remainingMs === 0) await this.#purge(id, 'expired')
    if (this.#state.records.size > 0) await this.#disk.saveUptime(this.#uptimeMs)
  }

  async #purge(id: string, reason: PurgeReason): Promise<void> {
    const { volume, owner } = this.get(id)
    const { nodeName, log, events } = this.context
    this.#state.records.delete(id)
    await this.#disk.remove(id)
    this.purgedCounts[reason]++
    log.info('deleted volume purged', { volume, reason })
    const claim = owner ? ` of PVC ${owner.namespace}/${owner.name}` : ''
    events?.record({
      object: { apiVersion: 'v1', kind: 'Node', metadata: { name: nodeName, uid: nodeName } },
      type: 'Normal',
      reason: 'VolumePurged',
      message: `The deleted volume ${volume}${claim} was removed permanently, because ${purgeReasons[reason]}`,
      component: 'local-path',
      host: nodeName,
    })
  }
}
