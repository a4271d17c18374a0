/** Moves the schedule and the volume settings of backups from `skein-snapshots` and `skein-volume-backups` into `skein-backup`. */

import { configmaps } from '../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../api/schema/generated/types/core-v1.ts'
import {
  formerSchedule,
  formerScheduleProblem,
  formerVolumes,
  missingValues,
  ownValues,
  replacedAnnotation,
} from '../feature/data/backup/settings/former-objects.ts'
import { backupObject } from '../feature/data/backup/settings/schema.ts'
import type { MigratedCluster, ObjectMigration, Write } from './migration.ts'

const options = { fieldManager: 'skein' }

interface Stored {
  settings?: ConfigMap
  schedule?: ConfigMap
  volumes?: ConfigMap
  /** The keys that `settings` lacks. */
  missing: Record<string, string>
}

function read({ view }: MigratedCluster): Stored {
  const [settings, schedule, volumes] = [backupObject, formerSchedule, formerVolumes].map(
    ({ namespace, name }) => view.get(configmaps, namespace, name)?.object as ConfigMap | undefined,
  )
  return { settings, schedule, volumes, missing: missingValues(settings?.data ?? {}, schedule, volumes) }
}

/** Release 0.6.0 then takes all its values for copies, so it too uses the default when a key is removed from `skein-backup`. */
function withoutOwnValues(former: ConfigMap): ConfigMap {
  const replaced = Object.fromEntries(Object.keys(former.data ?? {}).map((key) => [key, null]))
  const annotations = { ...former.metadata?.annotations, [replacedAnnotation]: JSON.stringify(replaced) }
  return { ...former, metadata: { ...former.metadata, annotations } }
}

function plan(cluster: MigratedCluster): Write[] {
  const { settings, schedule, volumes, missing } = read(cluster)
  const api = cluster.client.resource(configmaps, backupObject.namespace)
  const isIncomplete = Object.keys(missing).length > 0
  if (isIncomplete && settings?.immutable) return []
  const writes: Write[] = []
  // Without `skein-backup`, `skein backup schedule` on a node of 0.6.0 would write the former ConfigMaps.
  if (settings === undefined && (isIncomplete || !cluster.isConfirmed))
    writes.push(() => api.create({ metadata: { ...backupObject }, ...(isIncomplete && { data: missing }) }, options))
  else if (isIncomplete)
    writes.push(() => api.update({ ...settings, data: { ...settings?.data, ...missing } }, options))
  for (const former of [schedule, volumes].filter((one) => one !== undefined)) {
    const { name, resourceVersion, deletionTimestamp } = former.metadata!
    if (cluster.isConfirmed && deletionTimestamp === undefined)
      writes.push(() => api.delete(name!, { preconditions: { resourceVersion } }))
    else if (Object.keys(ownValues(former)).length > 0) writes.push(() => api.update(withoutOwnValues(former), options))
  }
  return writes
}

function objections(cluster: MigratedCluster): string[] {
  const { settings, schedule, missing } = read(cluster)
  const problem = formerScheduleProblem(settings?.data ?? {}, schedule)
  if (problem !== undefined)
    return [
      `the ConfigMap kube-system/${formerSchedule.name} is invalid (${problem}), so the backup schedule would become daily with 1000 backups kept: correct or delete it`,
    ]
  const keys = Object.keys(missing)
  return settings?.immutable && keys.length > 0
    ? [
        `the ConfigMap kube-system/${backupObject.name} is immutable, and lacks ${keys.join(', ')}: replace it with the output of skein backup settings`,
      ]
    : []
}

export const backupSettings: ObjectMigration = {
  name: 'backup-settings',
  watchedConfigMaps: [formerSchedule.name, formerVolumes.name],
  plan,
  objections,
}
