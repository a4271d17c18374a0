import { chmod } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import { Backoff } from '../../../../mesh/clock/backoff.ts'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { printable } from '../../../../mesh/logger/printable.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { Warning } from '../../../framework/warning.ts'
import type { Applier, ApplierOptions } from './applier.ts'
import { type FoundFile, ManifestDirectory } from './directory.ts'
import type { ManifestReader } from './reader.ts'
import type { FileStatus, ListedFile } from './rpc.ts'
import { autoApplyFailed, autoApplyHeld } from './warnings.ts'

export interface ControllerOptions {
  path: string
  staticPodPath?: string
  /** Absent on an edge node. */
  cluster?: Omit<ApplierOptions, 'log' | 'signal' | 'changed'>
  /** How long a file must be unchanged before it is read. */
  settleMs: number
  log: Logger
}

const readByOthers = 0o004
const retryPolicy = { firstMs: 500, maxMs: 120_000 }

/** Runs a pass over the directory whenever a file or a record changes. It has a timer only while work is unfinished. */
export class ManifestController {
  readonly reconciler: Reconciler
  statuses: FileStatus[] = []
  readonly #options: ControllerOptions
  readonly #directory: ManifestDirectory
  readonly #backoff = new Backoff(retryPolicy)
  readonly #mutex = new KeyedMutex()
  readonly #stopping = new AbortController()
  /** Both are loaded when the first file appears. */
  #reader: ManifestReader | undefined
  #applier: Applier | undefined

  constructor(options: ControllerOptions) {
    this.#options = options
    this.#directory = new ManifestDirectory(options.path, options.staticPodPath, () => this.#changed())
    this.reconciler = new Reconciler({
      reconcile: async () => void (await this.#pass()),
      failed: ({ message }) => this.#report([{ file: '.', state: 'failed', reason: message }]),
      retry: retryPolicy,
    })
  }

  get warnings(): Warning[] {
    return this.statuses.flatMap(({ file, state, reason = '' }) => {
      const path = join(this.#options.path, file)
      if (state === 'held') return autoApplyHeld(path, reason)
      return state === 'failed' ? autoApplyFailed(path, reason) : []
    })
  }

  async list(): Promise<ListedFile[]> {
    return this.#applier?.describe(this.statuses) ?? this.statuses
  }

  /** Applies a file even if it is unchanged or held. Throws AdminRefusal unless all its objects were applied. */
  async force(name: string): Promise<FileStatus> {
    const { path } = this.#options
    const file = relative(path, resolve(path, name))
    const statuses = await this.#pass(file)
    const status = statuses.find((each) => each.file === '.' || `${file}/`.startsWith(`${each.file}/`))
    if (status === undefined)
      throw new AdminRefusal(`there is no manifest ${name} in ${path}: see skein manifests list`)
    if (status.state === 'applied') return status
    throw new AdminRefusal(printable(`cannot apply ${file}: ${status.reason ?? 'it has just changed: try again'}`))
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.reconciler.stop()
    await this.#mutex.run('pass', async () => {
      this.#directory.close()
      this.#applier?.stop()
    })
  }

  #changed(): void {
    this.#backoff.reset()
    this.reconciler.wakeAfter(this.#options.settleMs / 4)
  }

  #pass(forced?: string): Promise<FileStatus[]> {
    return this.#mutex.run('pass', async () => {
      this.#stopping.signal.throwIfAborted()
      const { found, others } = await this.#directory.list()
      this.#report([...others, ...(await this.#sync(found, forced))])
      if (!this.#directory.isWatched) this.reconciler.wakeAfter(this.#backoff.nextMs())
      return this.statuses
    })
  }

  async #sync(found: FoundFile[], forced: string | undefined): Promise<FileStatus[]> {
    const { cluster, settleMs, log } = this.#options
    if (found.length === 0) return []
    if (cluster === undefined) {
      return [
        {
          file: '.',
          state: 'failed',
          reason: 'an edge node may not change the cluster: move the files to a full peer',
        },
      ]
    }
    const { signal } = this.#stopping
    this.#reader ??= new (await import('./reader.ts')).ManifestReader(settleMs)
    this.#applier ??= new (await import('./applier.ts')).Applier({
      ...cluster,
      log,
      signal,
      changed: () => this.#changed(),
    })
    const reading = await this.#reader.read(found, forced)
    const renamed = new Set(found.filter((each) => this.#directory.wasRenamed(each)).map(({ file }) => file))
    const { statuses, needsRetry } = await this.#applier.sync(reading.manifests, renamed, forced)
    for (const { file, path, stats } of found) {
      const hasSecret = reading.manifests.get(file)?.objects.some(({ kind }) => kind === 'Secret')
      // Only now, because a file whose mode has changed no longer counts as renamed.
      if (hasSecret && stats.mode & readByOthers) await this.#hide(path, stats.mode)
    }
    if (reading.others.some(({ state }) => state === 'pending')) this.reconciler.wakeAfter(settleMs)
    if (needsRetry || reading.needsRetry) this.reconciler.wakeAfter(this.#backoff.nextMs())
    return [...reading.others, ...statuses]
  }

  async #hide(path: string, mode: number): Promise<void> {
    const { log } = this.#options
    await chmod(path, mode & 0o770).then(
      () => log.info('a manifest holds a Secret, so other users can no longer read it', { path }),
      ({ message }) => log.warn('all users can read a manifest that holds a Secret', { path, error: message }),
    )
  }

  #report(statuses: FileStatus[]): void {
    const logged = new Set(this.warnings.map(({ line }) => line))
    this.statuses = statuses.sort((a, b) => (a.file < b.file ? -1 : 1))
    if (this.#stopping.signal.aborted) return
    for (const { line } of this.warnings) if (!logged.has(line)) this.#options.log.warn(line)
  }
}
