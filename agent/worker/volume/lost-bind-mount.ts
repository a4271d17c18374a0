import { readdirSync } from 'node:fs'
import type { Client } from '../../../api/client/client.ts'
import { isPinnedTo } from '../../../api/object/pinned-volume.ts'
import { backupHolderOf, composeProjectLabel } from '../../../api/schema/bind-mount.ts'
import { persistentvolumes } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { isWithin, realPathOf } from './host-path.ts'
import { readLabel } from './local-path/folder-owner.ts'

function isMissingOrEmpty(directory: string): boolean {
  try {
    return readdirSync(directory).length === 0
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}

/**
 * Throws if a Compose service would start without the data that an earlier server of this name has backed up. A database would
 * initialize itself in the empty directory, and serve wrong results. A directory that a user empties on the same server is a new start.
 */
export async function assertBindMountNotLost(
  { client, nodeName, nodeKey }: { client: Client; nodeName: string; nodeKey?: string },
  { metadata }: Pod,
  hostPath: string,
): Promise<void> {
  if (nodeKey === undefined || metadata?.labels?.[composeProjectLabel] === undefined) return
  const path = realPathOf(hostPath)
  const labelSelector = `${composeProjectLabel}=${metadata.namespace}`
  for (const volume of (await client.resource(persistentvolumes).list({ labelSelector, resourceVersion: '0' })).items) {
    const { local, claimRef } = volume.spec!
    if ((backupHolderOf(volume) ?? nodeKey) === nodeKey || !isPinnedTo(volume, nodeName)) continue
    // Only the directory that was backed up has the label.
    if (!isWithin(path, local!.path) || !isMissingOrEmpty(local!.path) || readLabel(local!.path, 'backup')) continue
    throw new Error(
      `the bind mount ${local!.path} has no data on this server, but has a backup: run skein volumes restore ${claimRef!.namespace}/${claimRef!.name} --replace, or give up its data with kubectl delete pv ${volume.metadata!.name}`,
    )
  }
}
