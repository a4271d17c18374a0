/** Copies the states in this node's replica of its site's log into Volumes. A copy decides nothing, so it needs no quorum of the site. */
import type { Client } from '../../../api/client/client.ts'
import { isReason } from '../../../api/object/api-error.ts'
import {
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  siteOwnerUser,
  volumeRecordPrefix,
} from '../../../api/object/volume-kind.ts'
import { Reconciler } from '../../framework/reconciler.ts'
import type { SiteLogs } from '../../framework/state/site-logs.ts'
import type { ControlContext, Runnable } from '../controller-runtime/context.ts'
import { isSameLog, recordKeyOf, withRecord } from './ownership.ts'

export function withOwnRecord(volume: ReplicatedVolume, { own }: SiteLogs): ReplicatedVolume {
  return own ? withRecord(volume, own.status, own.records.get(recordKeyOf(volume))) : volume
}

export async function copyVolumeStates(client: Client, logs: SiteLogs, store: 'main' | 'branch'): Promise<void> {
  const volumes = client.as(siteOwnerUser).resource(replicatedVolumes)
  const copy = async (name: string): Promise<void> => {
    try {
      const volume = await volumes.get(name)
      const next = withOwnRecord(volume, logs)
      // An outdated replica must not take back a volume that the site has returned to main.
      if (next !== volume && (store === 'branch' || isSameLog(siteOwnerOf(volume), siteOwnerOf(next))))
        await volumes.update(next)
    } catch (error) {
      if (isReason(error, 'Conflict')) return copy(name)
      if (!isReason(error, 'NotFound')) throw error
    }
  }
  const records = logs.own?.records.list(volumeRecordPrefix) ?? []
  await Promise.all(records.map(({ key }) => copy(key.slice(volumeRecordPrefix.length))))
}

/** Keeps a branch's Volumes current. The journal does not record these writes. */
export function branchVolumeCopier({ client, siteLogs, log }: ControlContext): Runnable {
  const reconciler = new Reconciler({
    reconcile: () => siteLogs && copyVolumeStates(client, siteLogs, 'branch'),
    failed: ({ message }) => log.warn('the Volumes of the branch are outdated; trying again', { error: message }),
    retry: { firstMs: 500, maxMs: 10_000 },
  })
  const unsubscribe = siteLogs?.onChange(() => reconciler.wake())
  return {
    name: 'volume-copier',
    start: () => reconciler.runNow(),
    stop() {
      unsubscribe?.()
      return reconciler.stop()
    },
  }
}
