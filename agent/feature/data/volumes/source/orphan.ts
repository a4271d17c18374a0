import type { VolumeSource } from '../../../../../api/object/volume-kind.ts'
import { readLedger } from '../copy/ledger.ts'
import type { HolderContext } from '../holder/plugin.ts'
import type { ImageRecord } from '../image/image.ts'
import { noteOf } from '../mirror/side.ts'
import { temporaryPrefix } from './fill/temporary-snapshot.ts'

export interface OrphanData {
  record: ImageRecord
  source: VolumeSource
  /** Set if the image was only a copy, so that another node may have newer data. */
  copiedAtMs?: number
}

/** The newest data in an orphaned image of this node, as the source of a new volume. */
export async function orphanData(
  holder: Pick<HolderContext, 'images' | 'held' | 'nodeName'> | undefined,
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
  // On a single server, the image has never had a standby that could overwrite the image or share its UUID.
  if (record.isLayered && record.mode === 'copied' && record.primaryEpoch !== undefined && !noteOf(image).peer) {
    if (image.isMounted)
      throw new Error('the image is still mounted through its mirror: reboot the server, and run this command again')
    await image.note({ isLayered: false, notes: { mirror: undefined } })
  } else if (record.isLayered)
    throw new Error(
      `the image was part of a mirror: reboot the server, then read it with mount -o loop,ro ${image.directory}/image /mnt`,
    )
  await image.mount()
  const sourceOf = (snapshot: string) => ({ kind: 'snapshot', volume, snapshot, node: holder.nodeName }) as const
  if (image.hasData())
    return { record, source: sourceOf((await image.snapshot(temporaryPrefix + crypto.randomUUID())).name) }
  const newest = (await readLedger(image)).versions.at(-1)
  if (!newest) throw new Error(`the image ${volume} has no complete copy: use the image on another node`)
  return { record, source: sourceOf(newest.name), copiedAtMs: newest.takenAtMs }
}
