import { closeSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import type { Client } from '../../../../../api/client/client.ts'
import { flushFilesystem } from '../../../../../mesh/program/program.ts'
import { openTreeWithoutLinks } from '../../../../worker/host/mount.ts'
import { bytesOf, diskUsage } from '../../../../worker/volume/filesystem/disk-usage.ts'
import type { HeldVolume, HolderContext } from '../holder/plugin.ts'
import type { Fills, ReportProgress } from '../source/fill/fills.ts'
import { cancelled, type Usage } from './decisions.ts'
import { awaitBudgets } from './pods.ts'
import { TreeCopy } from './tree-copy.ts'

/** File timestamps are coarse, and a write may have begun earlier. */
const settleMs = 10_000
const blockBytes = 4096
/** The share of its blocks and inodes that the new volume must have left for the last pass, and for its pods. */
const leastFree = 0.02

/** What a directory takes on ext4, which shares no blocks between files. Nested subvolumes show only during the copy. */
export async function measure(directory: string): Promise<Usage> {
  let files = 0
  const bytes = await diskUsage(directory, undefined, (stats) => {
    files++
    return Math.max(Math.ceil(bytesOf(stats) / blockBytes), Number(stats.isDirectory())) * blockBytes
  })
  return { bytes, files }
}

/**
 * Fills a new image from a directory of this node that pods are using. The directory is never written. A fence keeps the pods
 * out from before the last pass until the PVC has the new volume, so an image with `data` always has everything.
 */
export abstract class Conversion {
  constructor(
    protected readonly context: HolderContext,
    protected readonly held: HeldVolume,
    protected readonly client: Client,
    protected readonly fills: Fills,
  ) {}

  /** The steps after the copy. Each can be repeated. */
  abstract finish(): Promise<void>
  /** Calls `copyTree`. */
  protected abstract copyInto(directory: string, progress: ReportProgress, signal: AbortSignal): Promise<void>
  /** Raises the fence, and waits until nothing can write. */
  protected abstract stopWriters(signal: AbortSignal): Promise<void>
  protected abstract removeFence(): Promise<void>

  /** A failure cancels the conversion, because each further attempt would stop the pods again. */
  async copy(progress: ReportProgress, signal: AbortSignal): Promise<void> {
    const { held } = this
    await this.removeFence()
    try {
      await held.image.createData((directory) => this.copyInto(directory, progress, signal))
    } catch (error) {
      if (held.image.isMounted && !held.image.hasData()) await this.removeFence()
      if (signal.aborted) throw error
      const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')
      const failure = this.reportFailure(
        isFull ? 'the data does not fit: give a larger --size' : (error as Error).message,
      )
      await held.update((state) => cancelled(state, Date.now()))
      throw failure
    }
  }

  async stop(): Promise<void> {
    if (this.held.volume.status.purged) await this.removeFence()
  }

  /** The volume that has the PVC's UID, for events. */
  protected get owner(): HeldVolume {
    return this.held
  }

  protected reportFailure(reason: string): Error {
    const failure = new Error(`the conversion was cancelled, and the PVC keeps its volume: ${reason}`)
    this.owner.event('Warning', 'ConversionFailed', failure.message)
    this.fills.fail(this.held.name, failure)
    return failure
  }

  protected async copyTree(from: string, to: string, progress: ReportProgress, signal: AbortSignal): Promise<void> {
    const tree = openTreeWithoutLinks(dirname(from), basename(from))
    using _ = { [Symbol.dispose]: () => closeSync(tree) }
    const copy = new TreeCopy(`/proc/self/fd/${tree}/${basename(from)}`, to)
    const pass = (step: string, settledBeforeMs?: number, totalBytes?: number) => {
      progress(step)
      return copy.run({ signal, settledBeforeMs, progress: (bytes) => progress(step, bytes, totalBytes) })
    }
    for (const step of ['copying', 'copying changes']) {
      const totalBytes = step === 'copying' ? await diskUsage(from) : undefined
      const settledBeforeMs = Date.now() - settleMs
      await flushFilesystem(from)
      await pass(step, settledBeforeMs, totalBytes)
      // Otherwise the pods would wait for this.
      await flushFilesystem(to)
      const { blocks, bavail, files, ffree } = await statfs(to)
      if (bavail < blocks * leastFree || ffree < files * leastFree)
        throw Object.assign(new Error('the new volume is full'), { code: 'ENOSPC' })
      // Waiting before the second pass too keeps the last pass short.
      await this.awaitReadiness(progress, signal)
    }
    progress('stopping the pods')
    await this.stopWriters(signal)
    await pass('copying the rest')
    progress('switching to the new volume')
  }

  protected awaitReadiness(progress: ReportProgress, signal: AbortSignal): Promise<void> {
    return awaitBudgets(this.client, this.held.volume.spec.claim, progress, signal)
  }
}
