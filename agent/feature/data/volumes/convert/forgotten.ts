import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../../../api/schema/generated/resources.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { storageOf } from '../../../../worker/volume/local-path/node-path.ts'
import type { HolderContext, HolderPlugin } from '../holder/plugin.ts'
import { removeFence } from './from-folder.ts'

/**
 * A restored cluster may lack the Volume of a running conversion, so that no holder removes the fence. The pods get their
 * folder back if the image was never populated, or when an administrator purges the image.
 */
export function releaseForgottenFolders(context: HolderContext, client: Client): Omit<HolderPlugin, 'hold'> {
  const records = context.images.list().map(({ record }) => record)
  const pending = new Set(records.filter(({ volume, term }) => !term && !context.volume(volume)))
  const reconciler = new Reconciler({
    async reconcile() {
      for (const record of pending) {
        const volume = await client.resource(replicatedVolumes).get(record.volume).catch(ignoreNotFound)
        const bound = await client.resource(persistentvolumes).get(record.volume).catch(ignoreNotFound)
        const folder = join(storageOf(bound?.spec?.local?.path, context.node.directory.volumes), record.volume)
        if (!volume && existsSync(folder)) await removeFence(context, folder, record.claim)
        pending.delete(record)
      }
    },
    failed: ({ message }) => context.log.debug('an orphaned image was not checked; trying again', { error: message }),
    retry: { firstMs: 1000, maxMs: 30_000 },
  })
  reconciler.wake()
  return {
    // A purge does not wait for a quorum.
    async releaseOrphan({ record }) {
      pending.add(record)
      reconciler.wake()
    },
    stop: () => reconciler.stop(),
  }
}
