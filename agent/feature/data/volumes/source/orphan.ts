import { stat } from 'node:fs/promises'
import type { VolumeSource } from '../../../../../api/object/volume-kind.ts'
import { readLedger } from '../copy/ledger.ts'
import type { HolderContext } from '../holder/plugin.ts'
import type { ImageRecord } from '../image/image.ts'
import { imageFileIn } from '../image/image-file.ts'
import { makePlain } from '../image/set-aside.ts'
import { isCompleteMirror } from '../mirror/node/orphan.ts'
import { temporaryPrefix } from './fill/temporary-snapshot.ts'

export interface OrphanData {
  record: ImageRecord
  source: VolumeSource
  /** Set if the image was only a copy, so that another node may have newer data. */
  copiedAtMs?: number
}

/** The newest data in an orphaned image of this node, as the source of a new volume. */
export async function orphanData(
  holder: Pick<HolderContext, 'images' | 'held' | 'nodeName' | 'releaseOrphan'> | undefined,
  volume: string,
  pvc: string,
): Promise<OrphanData> {
  const image = holder?.images.get(volume)
  if (!holder || !image || (holder.held(volume)?.role ?? 'orphan') !== 'orphan')
    throw new Error(
      `this node has no orphaned image ${volume}: run the command on a node that skein volumes list names`,
    )
  const { record } = image
  const owner = `${record.claim.namespace}/${record.claim.name}`
  if (owner !== pvc) throw new Error(`the image ${volume} belonged to the PVC ${owner}: name that PVC`)
  // A standby's image ends with its last change, and the primary may have continued alone.
  const wasStandby = record.isLayered && record.primaryEpoch === undefined
  const copiedAtMs = wasStandby ? (await stat(imageFileIn(image.directory))).mtimeMs : undefined
  if (record.isLayered) {
    await holder.releaseOrphan(image)
    if (!(await isCompleteMirror(image)))
      throw new Error(`the image ${volume} is a partly resynchronized mirror: use the image on another node`)
    // It has no version to compare, so it must not join its volume as a forgotten holder.
    await image.note({ uncheckedEpoch: undefined })
    await makePlain(holder.images, image)
    await image.note({ notes: { mirror: undefined } })
  }
  await image.mount()
  const sourceOf = (snapshot: string) => ({ kind: 'snapshot', volume, snapshot, node: holder.nodeName }) as const
  if (image.hasData()) {
    const name = temporaryPrefix + crypto.randomUUID()
    await image.snapshot(name)
    return { record, source: sourceOf(name), copiedAtMs }
  }
  const newest = (await readLedger(image)).versions.at(-1)
  if (!newest) throw new Error(`the image ${volume} has no complete copy: use the image on another node`)
  return { record, source: sourceOf(newest.name), copiedAtMs: newest.takenAtMs }
}
