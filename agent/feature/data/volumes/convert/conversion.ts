import { closeSync, existsSync } from 'node:fs'
import { realpath, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { Client } from '../../../../../api/client/client.ts'
import { replaceVolumeSource } from '../../../../../api/kind/persistent-volume-source.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { modeOf, replicatedVolumes, type VolumeSpec } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { flushFilesystem } from '../../../../../mesh/program/program.ts'
import { openTreeWithoutLinks } from '../../../../worker/host/mount.ts'
import { diskUsage } from '../../../../worker/volume/filesystem/disk-usage.ts'
import { fenceOf } from '../../../../worker/volume/local-path/conversion.ts'
import { storageOf } from '../../../../worker/volume/local-path/node-path.ts'
import type { HeldVolume, HolderContext } from '../holder/plugin.ts'
import type { Fills, ReportProgress } from '../source/fill/fills.ts'
import { cancelled, checkFit, converted, lastStep } from './decisions.ts'
import { awaitBudgets, stopPods } from './pods.ts'
import { TreeCopy } from './tree-copy.ts'

/** File timestamps are coarse, and a write may have begun earlier. */
const settleMs = 10_000

/**
 * Moves a local-path folder of this node into its new image. The folder is never written. The fence is on disk from
 * before the last pass until the folder is in the trash, so an image with `data` always has everything.
 */
export class Conversion {
  constructor(
    private readonly context: HolderContext,
    private readonly held: HeldVolume,
    private readonly client: Client,
    private readonly fills: Fills,
  ) {}

  get #folder(): string {
    const { source } = this.held.volume.spec
    const path = source?.kind === 'folder' ? source.path : undefined
    return join(storageOf(path, this.context.node.directory.volumes), this.held.name)
  }

  /** A failure cancels the conversion, because each further attempt would stop the pods again. */
  async copy(progress: ReportProgress, signal: AbortSignal): Promise<void> {
    const { held } = this
    await this.#removeFence()
    try {
      await held.image.createData((directory) => this.#copyInto(directory, progress, signal))
    } catch (error) {
      if (held.image.isMounted && !held.image.hasData()) await this.#removeFence()
      if (signal.aborted) throw error
      const isFull = ['ENOSPC', 'EDQUOT'].includes((error as NodeJS.ErrnoException).code ?? '')
      const reason = isFull ? 'the data does not fit: give a larger --size' : (error as Error).message
      const failure = new Error(`the conversion was cancelled, and the PVC keeps its folder: ${reason}`)
      held.event('Warning', 'ConversionFailed', failure.message)
      this.fills.fail(held.name, failure)
      await held.update((state) => cancelled(state, Date.now()))
      throw failure
    }
  }

  /** The steps after the copy. Each can be repeated. */
  async finish(): Promise<void> {
    const { held, client, fills } = this
    const { localApi } = this.context.node
    if (held.volume.spec.source?.kind !== 'folder' || !existsSync(fenceOf(this.#folder))) return
    const volume = await client.resource(replicatedVolumes).get(held.name)
    const bound = await client.resource(persistentvolumes).get(held.name).catch(ignoreNotFound)
    const step = lastStep(volume, bound)
    if (step === 'wait') return
    if (step === 'cancel') await held.update((state) => cancelled(state, Date.now()))
    if (step === 'replace') {
      await replaceVolumeSource(localApi.registry, 'system:skein:volume-sources', converted(bound!, volume))
      held.event('Normal', 'Converted', `The volume is now ${modeOf(volume)}`)
    }
    if (step === 'replace' || step === 'trash') await fills.trashFolder(held.name)
    await this.#removeFence()
  }

  async stop(): Promise<void> {
    if (this.held.volume.status.purged) await this.#removeFence()
  }

  async #copyInto(directory: string, progress: ReportProgress, signal: AbortSignal): Promise<void> {
    const folder = await realpath(this.#folder)
    const tree = openTreeWithoutLinks(dirname(folder), basename(folder))
    using _ = { [Symbol.dispose]: () => closeSync(tree) }
    const copy = new TreeCopy(`/proc/self/fd/${tree}/${basename(folder)}`, directory)
    const pass = (step: string, settledBeforeMs?: number, totalBytes?: number) => {
      progress(step)
      return copy.run({ signal, settledBeforeMs, progress: (bytes) => progress(step, bytes, totalBytes) })
    }
    for (const step of ['copying', 'copying changes']) {
      // Waiting before this pass keeps the last pass short.
      if (step === 'copying changes') await awaitBudgets(this.client, this.held.volume.spec.claim, progress, signal)
      const usedBytes = await diskUsage(folder)
      checkFit(usedBytes, this.held.volume.spec.sizeBytes)
      const settledBeforeMs = Date.now() - settleMs
      await flushFilesystem(folder)
      await pass(step, settledBeforeMs, step === 'copying' ? usedBytes : undefined)
      // Otherwise the pods would wait for this.
      await flushFilesystem(directory)
    }
    await awaitBudgets(this.client, this.held.volume.spec.claim, progress, signal)
    progress('stopping the pods')
    await writeFile(fenceOf(this.#folder), '', { flush: true })
    await syncDirectory(dirname(this.#folder))
    await stopPods(this.client, this.held, signal)
    await pass('copying the rest')
    progress('switching to the new volume')
  }

  #removeFence(): Promise<void> {
    return removeFence(this.context, this.#folder, this.held.volume.spec.claim)
  }
}

export async function removeFence({ node }: HolderContext, folder: string, claim: VolumeSpec['claim']): Promise<void> {
  if (!existsSync(fenceOf(folder))) return
  await rm(fenceOf(folder), { force: true })
  await syncDirectory(dirname(folder))
  node.volumeUsers.retryMounts(claim.namespace, claim.name)
}
