import { statfs } from 'node:fs/promises'
import type { Client } from '../../../../../api/client/client.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { type VolumeMode, type VolumeSupport, volumeSupportAnnotation } from '../../../../../api/object/volume-kind.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { thresholdQuantity } from '../../../../worker/model/eviction-thresholds.ts'
import { publishedFreeBytes } from '../holder/decisions.ts'
import type { HolderNeeds } from '../holder/needs.ts'
import { imageObstacle } from '../image/host-support.ts'
import type { ImageStore } from '../image/image.ts'
import { hasNfsClient } from '../sharing/host.ts'

/** The confirmation of an upgrade has no event. It is read from this node's own log. */
const confirmationCheckMs = 5000
const noDisk = { bavail: 0, blocks: 0, bsize: 0 }

/**
 * Keeps this node's support annotation current when woken. Images are offered the room of what would give way to them, but not
 * the room whose use would evict pods.
 */
export function supportPublisher(
  node: HolderNeeds,
  images: Pick<ImageStore, 'isAvailable'>,
  client: Client,
  ownNode: () => KubernetesObject | undefined,
  canMirror: () => boolean,
  published: () => void,
): Reconciler {
  let kernelHas: Record<'ext4' | 'btrfs', boolean> | undefined
  let shares: boolean | undefined
  let freeBytes: number | undefined
  return new Reconciler({
    async reconcile() {
      kernelHas ??= { ext4: !(await imageObstacle('ext4')), btrfs: !(await imageObstacle('btrfs')) }
      shares ??= node.replicatedUsers.fileServers !== undefined && (await hasNfsClient())
      const isConfirmed = node.cluster.levels.isConfirmed
      // The mirror process serves every ext4 image.
      const [hasExt4, hasBtrfs] = [kernelHas.ext4 && canMirror(), kernelHas.btrfs]
      const holdsImages = node.payload !== undefined && (hasExt4 || hasBtrfs)
      const modes: VolumeMode[] = holdsImages ? ['copied'] : []
      if (holdsImages && canMirror()) modes.push('mirrored')
      const { volumeImages } = node.directory
      const { diskSpace } = node.replicatedUsers
      const removableBytes = images.isAvailable && diskSpace ? await diskSpace.removableBytes(volumeImages) : 0
      const { bavail, blocks, bsize } = images.isAvailable ? await statfs(volumeImages) : noDisk
      const reserves = node.replicatedUsers.evictionThresholds
        .filter(({ signal }) => signal.endsWith('fs.available'))
        .map((threshold) => thresholdQuantity(threshold, blocks * bsize))
      freeBytes = publishedFreeBytes(Math.max(0, bavail * bsize + removableBytes - Math.max(0, ...reserves)), freeBytes)
      const { storageNetwork } = node.options
      const text = JSON.stringify({
        modes,
        freeBytes,
        lacksFilesystem: !isConfirmed || hasExt4 === hasBtrfs ? undefined : hasExt4 ? 'btrfs' : 'ext4',
        storageNetwork,
        shares: shares || undefined,
      } satisfies VolumeSupport)
      const delayMs = isConfirmed ? undefined : confirmationCheckMs
      if (ownNode()?.metadata?.annotations?.[volumeSupportAnnotation] === text) return delayMs
      const patch = { metadata: { annotations: { [volumeSupportAnnotation]: text } } }
      await client.resource(nodes).patch(node.assignment.nodeName, patch, { type: 'merge' })
      published()
      return delayMs
    },
    failed: ({ message }) => node.log.debug('the room for volumes was not published; trying again', { error: message }),
    retry: { firstMs: 1000, maxMs: 60_000 },
    delaysWakeAfterFailure: true,
  })
}
