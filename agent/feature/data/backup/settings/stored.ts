/** Reads and writes the ConfigMaps of backups through the API. */
import type { Client } from '../../../../../api/client/client.ts'
import { ignoreNotFound, isReason } from '../../../../../api/object/api-error.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { SettingsData } from '../../../../framework/settings.ts'
import { formerSchedule, missingValues } from './former-objects.ts'
import { backupObject, scheduleOf } from './schema.ts'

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

/** The number of backups to keep, as a quorum confirms it. Backups are removed only by this. */
export async function confirmedKeep(client: Client): Promise<number> {
  // A node of 0.6.0 or an undo can store a value there that the migration has not moved yet. The migration writes in the opposite order, so
  // these two reads cannot both miss a value that it moves.
  const former = await readConfigMap(client, formerSchedule)
  const { data = {} } = (await readConfigMap(client, backupObject)) ?? {}
  return scheduleOf({ ...data, ...missingValues(data, former) }).keep
}

/** Stores valid values in `skein-backup`, and returns all its data. */
export async function storeSettings(client: Client, changes: SettingsData): Promise<SettingsData> {
  let data: Record<string, string> = {}
  await changeConfigMap(client, backupObject, (stored) => {
    data = { ...stored.data }
    for (const [key, value] of Object.entries(changes)) if (value !== undefined) data[key] = value
    return { ...stored, data }
  })
  return data
}
