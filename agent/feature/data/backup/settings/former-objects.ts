/**
 * The two ConfigMaps in which release 0.6.0 reads the schedule and the volume settings. It copies each key of `skein-backup` into them,
 * and records in an annotation which value the copy has replaced. agent/migrations/backup-settings.ts moves their own values. Pure.
 */
import type { ObjectCheck } from '../../../../../api/object/object-check.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import { settingsNamespace as namespace, type SettingsData, SettingsSchema } from '../../../../framework/settings.ts'
import { invalidValue } from '../../../../framework/settings-checks.ts'
import { maxKeep, scheduleByDefault, scheduleKeys } from '../scheduled/settings.ts'
import { backupObject, hasDoubtfulKeep, validValues } from './schema.ts'

export const formerSchedule = { namespace, name: 'skein-snapshots' }
export const formerVolumes = { namespace, name: 'skein-volume-backups' }
export const formerObjects = [formerSchedule, formerVolumes]

/** JSON with the replaced value of each copied key, or null if there was none. */
export const replacedAnnotation = 'skein.local/replaced-values'

/** The values of a former ConfigMap that are not copies from `skein-backup`. */
export function ownValues(former: ConfigMap | undefined): Record<string, string> {
  const values = { ...former?.data, ...parseReplaced(former?.metadata?.annotations?.[replacedAnnotation]) }
  return Object.fromEntries(Object.entries(values).filter(([, value]) => typeof value === 'string'))
}

function parseReplaced(text = '{}'): object {
  try {
    return { ...JSON.parse(text) }
  } catch {
    // Somebody has edited the annotation, so all present values count.
    return {}
  }
}

/** Why release 0.6.0 takes a backup daily and removes none, if it does. */
export function formerScheduleProblem(data: SettingsData, schedule: ConfigMap | undefined): string | undefined {
  const { every, keep = hasDoubtfulKeep(data) ? `${maxKeep}` : undefined } = validValues(data)
  try {
    new SettingsSchema({ keys: scheduleKeys }).read({
      ...ownValues(schedule),
      ...(every && { every }),
      ...(keep && { keep }),
    })
    return undefined
  } catch (error) {
    return (error as Error).message
  }
}

/** The keys to set in the data of `skein-backup`, so that the same settings are in force without the former ConfigMaps. */
export function missingValues(data: SettingsData, schedule?: ConfigMap, volumes?: ConfigMap): Record<string, string> {
  const [{ every, keep }, { enabled, rate }] = [ownValues(schedule), ownValues(volumes)]
  const former = validValues({
    every,
    keep: keep !== undefined && hasDoubtfulKeep(data) ? `${maxKeep}` : keep,
    volumes: enabled,
    volumeRate: rate,
  })
  const present = validValues(data)
  const wanted = {
    ...former,
    ...present,
    ...(formerScheduleProblem(data, schedule) !== undefined && { every: scheduleByDefault.every, keep: `${maxKeep}` }),
  }
  return Object.fromEntries(Object.entries(wanted).filter(([key, value]) => data[key] !== value))
}

/** Nothing would follow a new value in a former ConfigMap, so backups could be removed that its author wants to keep. */
export const formerObjectCheck: ObjectCheck = {
  resources: [{ group: '', resource: 'configmaps' }],
  matches: ({ metadata }) =>
    metadata.namespace === namespace && formerObjects.some(({ name }) => name === metadata.name),
  inspect(object) {
    const isUnchanged = (stored: object): boolean =>
      Bun.deepEquals((stored as ConfigMap).data ?? {}, (object as ConfigMap).data ?? {})
    const message = `this ConfigMap is not read: the backup settings are in the ConfigMap ${backupObject.name}`
    return [invalidValue('metadata.name', object.metadata.name!, message, isUnchanged)]
  },
}
