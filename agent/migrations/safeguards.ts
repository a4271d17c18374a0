/**
 * Release 0.6.0 applies its safeguards only while a ConfigMap says so, and a cluster that 0.5.0 or earlier created lacks it. Later
 * releases always apply them, so this migration makes the remaining nodes of 0.6.0 behave alike.
 *
 * The ConfigMap is kept after confirmation too, because a node of 0.6.0 that was off may still return. Release 0.8.0 can delete it.
 */

import { configmaps } from '../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../api/schema/generated/types/core-v1.ts'
import { safeguardsConfigMap, settingsNamespace } from '../framework/settings.ts'
import type { MigratedCluster, ObjectMigration } from './migration.ts'
import { migratedKey } from './state.ts'

const storedIn = ({ view }: MigratedCluster): ConfigMap | undefined =>
  view.get(configmaps, settingsNamespace, safeguardsConfigMap)?.object as ConfigMap | undefined

const isEnabled = (stored: ConfigMap | undefined): boolean => stored?.data?.enabled?.trim() === 'true'

export const safeguards: ObjectMigration = {
  name: 'safeguards',
  // An export of 0.6.0 contains the value "false", which Flux applies again and again.
  watchedConfigMaps: [safeguardsConfigMap],

  async plan(cluster) {
    const stored = storedIn(cluster)
    if (isEnabled(stored)) return []
    const isNewCluster = cluster.isConfirmed && (await cluster.store.get(migratedKey)) === undefined
    if (isNewCluster) return []
    const all = cluster.client.resource(configmaps, settingsNamespace)
    const data = { ...stored?.data, enabled: 'true' }
    const create = (): Promise<unknown> => all.create({ metadata: { name: safeguardsConfigMap }, data })
    if (!stored) return [create]
    if (!stored.immutable) return [() => all.update({ ...stored, data })]
    return [() => all.delete(safeguardsConfigMap, { preconditions: { uid: stored.metadata!.uid } }), create]
  },

  async objections(cluster) {
    // An administrator accepts the effects by turning the safeguards on before the upgrade.
    return isEnabled(storedIn(cluster)) ? [] : (await import('./safeguards-objections.ts')).findObjections(cluster)
  },
}
