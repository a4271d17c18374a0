import { existsSync } from 'node:fs'
import { realpath, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { replaceVolumeSource } from '../../../../../api/kind/persistent-volume-source.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { modeOf, replicatedVolumes, type VolumeSpec } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { syncDirectory } from '../../../../../mesh/file/atomic-file.ts'
import { fenceOf } from '../../../../worker/volume/local-path/conversion.ts'
import { storageOf } from '../../../../worker/volume/local-path/node-path.ts'
import type { HolderContext } from '../holder/plugin.ts'
import type { ReportProgress } from '../source/fill/fills.ts'
import { Conversion } from './conversion.ts'
import { cancelled, converted, lastStep } from './decisions.ts'
import { stopPods } from './pods.ts'

/** Moves a local-path folder into the image of its PV. The fence is a file beside the folder. */
export class FolderConversion extends Conversion {
  get #folder(): string {
    const { source } = this.held.volume.spec
    const path = source?.kind === 'folder' ? source.path : undefined
    return join(storageOf(path, this.context.node.directory.volumes), this.held.name)
  }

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
    await this.removeFence()
  }

  protected async copyInto(directory: string, progress: ReportProgress, signal: AbortSignal): Promise<void> {
    await this.copyTree(await realpath(this.#folder), directory, progress, signal)
  }

  protected async stopWriters(signal: AbortSignal): Promise<void> {
    await writeFile(fenceOf(this.#folder), '', { flush: true })
    await syncDirectory(dirname(this.#folder))
    await stopPods(this.client, this.held, signal)
  }

  protected removeFence(): Promise<void> {
    return removeFence(this.context, this.#folder, this.held.volume.spec.claim)
  }
}

export async function removeFence({ node }: HolderContext, folder: string, claim: VolumeSpec['claim']): Promise<void> {
  if (!existsSync(fenceOf(folder))) return
  await rm(fenceOf(folder), { force: true })
  await syncDirectory(dirname(folder))
  node.volumeUsers.retryMounts(claim.namespace, claim.name)
}
