import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import { rebootLockName } from '../model/settings.ts'
import { type Context, undefinedIfNotFound } from '../rollout/context.ts'
import { rebootFailure } from './lock.ts'

/** Ends a failed reboot, so that the other servers continue. Throws AdminRefusal if no reboot has failed. */
export async function resumeReboots({ client, nowMs }: Context): Promise<void> {
  const maps = client.resource(configmaps, settingsNamespace)
  const { data = {}, metadata } = (await maps.get(rebootLockName).catch(undefinedIfNotFound)) ?? {}
  if (!data.node || !rebootFailure(data, nowMs()))
    throw new AdminRefusal('no automatic reboot has failed, so nothing was changed: see skein health')
  const uncordon = { spec: { unschedulable: null } }
  if (data.wasCordoned !== 'true')
    await client.resource(nodes).patch(data.node, uncordon, { type: 'merge' }).catch(undefinedIfNotFound)
  await maps.delete(rebootLockName, { preconditions: { uid: metadata?.uid } })
}
