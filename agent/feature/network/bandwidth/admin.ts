import type { Client } from '../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { configmaps, nodes } from '../../../../api/schema/generated/resources.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import { bandwidthSchema } from './settings.ts'
import { rulesOf, type SiteRules, type SiteValues, settingsName, withRules } from './shared/rules.ts'

/** Fails with a conflict if somebody else changes the settings at the same moment. */
export async function setRules(client: Client, site: string, values: Partial<SiteValues>): Promise<SiteRules[]> {
  const resource = client.resource(configmaps, settingsNamespace)
  const stored = await resource.get(settingsName).catch(ignoreNotFound)
  const { items } = await client.resource(nodes).list({ resourceVersion: '0' })
  if (!['*', ...items.map(siteOf), ...rulesOf(stored?.data).map((rules) => rules.site)].includes(site))
    throw new AdminRefusal(`there is no site ${site}: "skein site list" shows the sites, and '*' stands for all`)
  const [problem] = bandwidthSchema.inspect(withRules({}, site, values)).problems
  if (problem) throw new AdminRefusal(`--${problem.key}: ${problem.message.replace(/^line \d+: /, '')}`)
  const data = withRules(stored?.data ?? {}, site, values)
  if (stored) await resource.update({ ...stored, data })
  else await resource.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: settingsName }, data })
  return rulesOf(data)
}
