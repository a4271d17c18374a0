import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import { rebootLockName } from '../model/settings.ts'
import type { Context } from '../rollout/context.ts'
import { rebootFailure } from './lock.ts'

/**
 * Ends a failed reboot, so that the other servers continue. A server that is still cordoned gets its lock back instead,
 * and releases it when it is healthy. Throws AdminRefusal if no reboot has failed, or if the server is not Ready.
 */
export async function resumeReboots({ client, nowMs }: Context): Promise<void> {
  const maps = client.resource(configmaps, settingsNamespace)
  const { data = {}, metadata } = (await maps.get(rebootLockName).catch(ignoreNotFound)) ?? {}
  if (!data.node || !rebootFailure(data, nowMs()))
    throw new AdminRefusal('no automatic reboot has failed, so nothing was changed: see skein health')
  const node = await client.resource(nodes).get(data.node).catch(ignoreNotFound)
  if (node && node.status?.conditions?.find(({ type }) => type === 'Ready')?.status !== 'True')
    throw new AdminRefusal(
      `${data.node} is not Ready, so nothing was changed: repair it, or remove it with skein node remove`,
    )
  if (node?.spec?.unschedulable && data.wasCordoned !== 'true') {
    const { failure: _, ...lock } = data
    await maps.update({ metadata, data: { ...lock, since: new Date(nowMs()).toISOString() } })
  } else await maps.delete(rebootLockName, { preconditions: { uid: metadata?.uid } })
}
