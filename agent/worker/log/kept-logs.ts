import { mkdirSync } from 'node:fs'
import { mkdir, readdir, rename, rm, statfs, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Namespace, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { OwnDirectory } from '../../../mesh/removal/own-directory.ts'
import type { Removable, SpaceHolder } from '../disk-space/owner.ts'
import { type Amount, type DiskSpace, shortage } from '../disk-space/policy.ts'
import type { Threshold } from '../model/eviction-thresholds.ts'
import { writeBlocks } from './blocks.ts'
import { diskBytesOf, type KeptFile, keptName, partialSuffix, readPodFolder, recordName } from './kept-directory.ts'
import { describeLogFile, type LogFile, openLogFile } from './log-file.ts'
import { type LogGap, LostLogs } from './lost-logs.ts'
import { type PodRecord, podRecordOf } from './pod-record.ts'
import { excessFiles, filesToFree, retentionMs, shareOfDisk } from './retention.ts'

/** Only the end of a larger file is kept, so that a flood does not delay the rotation of other logs. */
const maxFileBytes = 128 * 2 ** 20

export interface KeptLogsOptions {
  /** In the data directory, so that it is encrypted and uninstalled with the node. */
  directory: string
  thresholds: readonly Threshold[]
  /** Reads this node's own copy of the API. */
  namespaceOf(name: string): Promise<Namespace>
  clock: Pick<Clock, 'nowMs'>
  log: Logger
  /** Replaces the measurement of the real disk. */
  diskSpace?(): Promise<DiskSpace>
}

/** Keeps compressed copies of the log files that the worker deletes. A failure never holds up a pod: it is only logged. */
export class KeptLogs implements SpaceHolder {
  readonly #options: KeptLogsOptions
  readonly #directory: OwnDirectory
  /** By UID: the pods on this node, and the former pods that have files. */
  readonly #pods = new Map<string, PodRecord>()
  /** The UIDs of the pods on this node, each with the writing of its record. */
  readonly #present = new Map<string, Promise<void>>()
  readonly #files = new Map<string, KeptFile>()
  /** Log rotation takes at most one place, so pods can be deleted during a flood. */
  readonly #writers = new Semaphore(2)
  readonly #lost: LostLogs
  #loaded: Promise<void> = Promise.resolve()

  constructor(options: KeptLogsOptions) {
    this.#options = options
    mkdirSync(options.directory, { recursive: true, mode: 0o700 })
    this.#directory = new OwnDirectory(options.directory)
    this.#lost = new LostLogs(join(dirname(options.directory), 'lost-logs.json'))
  }

  /** Reads the directory in the background. @param presentUids the pods that still have a log directory */
  load(presentUids: Promise<{ has(uid: string): boolean }>): void {
    this.#loaded = this.#load(presentUids).catch(this.#failed)
  }

  async #load(presentUids: Promise<{ has(uid: string): boolean }>): Promise<void> {
    await this.#lost.load().catch(this.#failed)
    const present = await presentUids
    for (const uid of await readdir(this.#directory.path)) {
      // Without its record, nobody could find a pod's files.
      const found = await readPodFolder(this.#folderOf(uid)).catch(() => undefined)
      if (!found || (found.files.length === 0 && !present.has(uid))) {
        await this.#directory.remove(this.#folderOf(uid))
        continue
      }
      this.#pods.set(uid, found.pod)
      if (present.has(uid) && !this.#present.has(uid)) this.#present.set(uid, Promise.resolve())
      for (const file of found.files) this.#files.set(file.path, file)
    }
  }

  /** Records a pod once, while it exists. If the node is off when the pod is deleted, it later knows only the UID. */
  record(pod: Pod): void {
    const uid = pod.metadata!.uid!
    if (this.#present.has(uid)) return
    // The next call tries again: the namespace may not have reached this node yet, or the disk is full.
    const writing = this.#writeRecord(uid, pod).catch(() => void this.#present.delete(uid))
    this.#present.set(uid, writing)
  }

  async #writeRecord(uid: string, pod: Pod): Promise<void> {
    await this.#loaded
    const path = join(this.#folderOf(uid), recordName)
    if (this.#pods.has(uid) && Bun.file(path).size > 0) return
    const { namespaceOf, clock } = this.#options
    const record = this.#pods.get(uid) ?? podRecordOf(pod, await namespaceOf(pod.metadata!.namespace!), clock.nowMs())
    if (!record) return
    // The pod's logs can be searched even if the disk is too full for its record.
    this.#pods.set(uid, record)
    await mkdir(this.#folderOf(uid), { recursive: true, mode: 0o700 })
    await writeFile(path, JSON.stringify(record), { mode: 0o600 })
  }

  async recordOf(uid: string): Promise<PodRecord | undefined> {
    await this.#loaded
    await this.#present.get(uid)
    return this.#pods.get(uid)
  }

  /** The pod has left the node. Its record stays as long as it has files. */
  async release(uid: string): Promise<void> {
    await this.recordOf(uid)
    this.#present.delete(uid)
    await this.#removeUnused([uid]).catch(this.#failed)
  }

  async list(): Promise<KeptFile[]> {
    await this.#loaded
    return [...this.#files.values()]
  }

  /** The logs that were deleted early, or were not kept. */
  get gaps(): LogGap[] {
    return this.#lost.gaps
  }

  /** Copies a log file that nothing writes to any more. Keeps nothing while the disk is nearly full. */
  async keep(podUid: string, path: string): Promise<void> {
    const pod = await this.recordOf(podUid)
    if (pod) await this.#writers.run(() => this.#keep(podUid, pod, path)).catch(this.#failed)
  }

  /** Records that a log file is about to be deleted without a copy. Never rejects. */
  async noteLoss(podUid: string, path: string): Promise<void> {
    const pod = await this.recordOf(podUid)
    await using handle = await openLogFile(path).catch(() => undefined)
    const file = pod && handle && (await describeLogFile(handle, path, podUid, pod).catch(this.#failed))
    if (file) await this.#lose(file)
  }

  async #keep(podUid: string, pod: PodRecord, source: string): Promise<void> {
    await using handle = await openLogFile(source)
    const file = await describeLogFile(handle, source, podUid, pod)
    if (!file) return
    const disk = await this.#diskSpace()
    const { bytes, inodes } = shortage(disk, this.#options.thresholds)
    if (bytes > 0 || inodes > 0) return this.#lose(file)
    if (file.sizeBytes > maxFileBytes) await this.#lose(file)
    const path = join(this.#folderOf(podUid), keptName(file))
    const partial = path + partialSuffix
    try {
      const written = await writeBlocks(handle, Math.max(0, file.sizeBytes - maxFileBytes), file.sizeBytes, partial)
      await rename(partial, path)
      const stored = { namespace: pod.namespace, diskBytes: diskBytesOf(written), keptMs: Date.now() }
      this.#files.set(path, { ...file, ...stored, podUid, path, isCompressed: true })
    } catch (error) {
      await rm(partial, { force: true })
      await this.#lose(file)
      throw error
    }
    await this.#purge(excessFiles(await this.list(), shareOfDisk(disk.blocks * disk.bsize)))
  }

  /** Deletes kept logs until that many bytes are free or none are left, fairly among namespaces. Returns the freed bytes. */
  async free(bytes: number): Promise<number> {
    return await this.#purge(filesToFree(await this.list(), bytes))
  }

  /** Deletes what has expired. Never rejects. */
  async maintain(): Promise<void> {
    const oldestMs = Date.now() - retentionMs
    await this.#delete([...this.#files.values().filter(({ keptMs }) => keptMs < oldestMs)]).catch(this.#failed)
    this.#lost.expire(oldestMs)
    await this.#saveGaps()
  }

  get directory(): string {
    return this.#directory.path
  }

  removable(): Removable[] {
    const sizeBytes = (): number => this.#files.values().reduce((sum, { diskBytes }) => sum + diskBytes, 0)
    const remove = async (missing: Amount): Promise<Amount> => {
      const count = this.#files.size
      let bytes = await this.free(missing.bytes)
      bytes += await this.#purge(filesToFree(await this.list(), missing.inodes, () => 1))
      return { bytes, inodes: Math.max(0, count - this.#files.size) }
    }
    return this.#files.size > 0 ? [{ sizeBytes, remove }] : []
  }

  async #lose(file: LogFile): Promise<void> {
    this.#lost.add(file)
    await this.#saveGaps()
  }

  /** On a full disk, `maintain` tries again. */
  async #saveGaps(): Promise<void> {
    await this.#loaded
    await this.#lost.save().catch(() => {})
  }

  /** Deletes files that have not expired. */
  async #purge(files: readonly KeptFile[]): Promise<number> {
    for (const file of files) this.#lost.add(file)
    const bytes = await this.#delete(files)
    await this.#saveGaps()
    return bytes
  }

  async #delete(files: readonly KeptFile[]): Promise<number> {
    if (files.length === 0) return 0
    for (const { path } of files) this.#files.delete(path)
    for (const { path } of files) await rm(path, { force: true })
    await this.#removeUnused(files.map(({ podUid }) => podUid))
    return files.reduce((sum, { diskBytes }) => sum + diskBytes, 0)
  }

  async #removeUnused(uids: readonly string[]): Promise<void> {
    const used = new Set(this.#files.values().map(({ podUid }) => podUid))
    for (const uid of uids) {
      const isUnused = !used.has(uid) && !this.#present.has(uid)
      if (isUnused && this.#pods.delete(uid)) await this.#directory.remove(this.#folderOf(uid))
    }
  }

  #folderOf(uid: string): string {
    return join(this.#directory.path, uid)
  }

  #diskSpace(): Promise<DiskSpace> {
    return this.#options.diskSpace?.() ?? statfs(this.#directory.path)
  }

  readonly #failed = (error: unknown): void => {
    const isGone = (error as NodeJS.ErrnoException).code === 'ENOENT'
    if (!isGone) this.#options.log.warn('failed to keep the logs of former containers', { error: String(error) })
  }
}
