/**
 * Reads and writes the settings. The schedule and the volume settings take effect in the two ConfigMaps of earlier releases,
 * into which the values of `skein-backup` are copied. All releases in a cluster therefore agree on them, also after a rollback.
 */
import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound, isReason } from '../../../../../api/object/api-error.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { SettingsData } from '../../../../framework/settings.ts'
import { backupObject, type EarlierObject, earlierObjects, valuesFor } from './schema.ts'

/** On an earlier ConfigMap: the values that `skein-backup` has replaced, as JSON. They return when it no longer sets the key. */
const replacedAnnotation = 'skein.local/replaced-values'

interface Name {
  namespace: string
  name: string
}

/** A linearizable read. Rejects without quorum. */
export async function readConfigMap(client: Client, { namespace, name }: Name): Promise<ConfigMap | undefined> {
  return await client.resource(configmaps, namespace).get(name).catch(ignoreNotFound)
}

/** Creates or updates a ConfigMap, starting again after a conflict. `change` returns undefined to leave it as it is. */
export async function changeConfigMap(
  client: Client,
  { namespace, name }: Name,
  change: (stored: ConfigMap) => ConfigMap | undefined | Promise<ConfigMap | undefined>,
): Promise<void> {
  const api = client.resource(configmaps, namespace)
  for (let attempt = 1; ; attempt++) {
    const stored = await readConfigMap(client, { namespace, name })
    const changed = await change(stored ?? { metadata: { namespace, name } })
    try {
      if (changed) await (stored ? api.update(changed, { fieldManager }) : api.create(changed, { fieldManager }))
      return
    } catch (error) {
      if (attempt === 5 || !(isReason(error, 'Conflict') || isReason(error, 'AlreadyExists'))) throw error
    }
  }
}

const fieldManager = 'skein'

/** An earlier ConfigMap with these values in force, or undefined if it needs no change. Pure. */
export function withValues(stored: ConfigMap, values: Record<string, string>): ConfigMap | undefined {
  const { [replacedAnnotation]: text, ...annotations } = stored.metadata?.annotations ?? {}
  const data = { ...stored.data }
  const before = parseReplaced(text)
  for (const [key, value] of Object.entries(before)) {
    if (typeof value === 'string') data[key] = value
    else delete data[key]
  }
  const replaced = Object.fromEntries(Object.keys(values).map((key) => [key, data[key] ?? null]))
  Object.assign(data, values)
  if (Bun.deepEquals([data, replaced], [stored.data ?? {}, before])) return undefined
  if (Object.keys(replaced).length > 0) annotations[replacedAnnotation] = JSON.stringify(replaced)
  return { ...stored, metadata: { ...stored.metadata, annotations }, data }
}

function parseReplaced(text = '{}'): Record<string, unknown> {
  try {
    return { ...JSON.parse(text) }
  } catch {
    // Somebody has edited the annotation. The present values stay.
    return {}
  }
}

/** Copies the values of `skein-backup` into the earlier ConfigMaps. */
export async function copySettings(client: Client): Promise<void> {
  for (const earlier of Object.values(earlierObjects)) {
    await changeConfigMap(client, earlier, async (stored) =>
      withValues(stored, valuesFor(earlier, (await readConfigMap(client, backupObject))?.data)),
    )
  }
}

/** The data of the schedule as a quorum confirms it, even before it has been copied. Backups are removed only by this. */
export async function confirmedSchedule(client: Client): Promise<Record<string, string> | undefined> {
  const { schedule } = earlierObjects
  const [stored, settings] = await Promise.all([readConfigMap(client, schedule), readConfigMap(client, backupObject)])
  return (withValues(stored ?? {}, valuesFor(schedule, settings?.data)) ?? stored)?.data
}

/**
 * Stores a command's valid changes, which have the keys of an earlier ConfigMap. They go into `skein-backup` if the cluster
 * has it. Otherwise the earlier ConfigMap gets `data`, which includes them.
 */
export async function storeSettings(
  client: Client,
  earlier: EarlierObject,
  changes: SettingsData,
  data: SettingsData,
): Promise<void> {
  const { namespace, name, keys } = earlier
  const api = client.resource(configmaps, namespace)
  if ((await readConfigMap(client, backupObject)) === undefined) {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data }
    await api.patch(name, object, { type: 'apply', force: true, fieldManager })
    return
  }
  const renamed = Object.fromEntries(Object.entries(changes).map(([key, value]) => [keys[key], value]))
  await api.patch(backupObject.name, { data: renamed }, { type: 'merge', fieldManager })
  await copySettings(client)
}
