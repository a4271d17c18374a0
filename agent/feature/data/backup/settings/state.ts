import type { ObjectCheck } from '../../../../../api/object/object-check.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import { backupSecrets } from '../../../../framework/settings.ts'
import { warningAbout } from '../../../../framework/settings-checks.ts'
import type { Declaration } from '../../../../framework/state/declaration.ts'
import { configMapSettings, managedConfigMap, secretSettings } from '../../../../framework/state/objects.ts'
import { scheduleObject, scheduleSchema } from '../scheduled/settings.ts'
import {
  backupObject,
  backupSchema,
  credentialsSchema,
  type EarlierObject,
  earlierObjects,
  stateObject,
  valuesFor,
} from './schema.ts'

function overriddenKeys(earlier: EarlierObject): ObjectCheck {
  return {
    resources: [{ group: '', resource: 'configmaps' }],
    matches: ({ metadata }) => metadata.name === earlier.name && metadata.namespace === earlier.namespace,
    inspect(object, _exists, stored) {
      const ref = { group: '', version: 'v1', resource: 'configmaps', kind: 'ConfigMap', namespaced: true }
      const settings = stored?.get(ref, backupObject.namespace, backupObject.name)?.object as ConfigMap | undefined
      const { data = {} } = object as ConfigMap
      return Object.entries(valuesFor(earlier, settings?.data))
        .filter(([key, value]) => key in data && data[key] !== value)
        .map(([key]) => warningAbout(`data[${key}]`, `has no effect: change it in the ConfigMap ${backupObject.name}`))
    },
  }
}

/** The data of `skein-backup`, completed from the earlier ConfigMaps, so that an export has each value once. */
function withEarlierValues(data: ConfigMap['data'], view: ClusterView): ConfigMap['data'] {
  const earlier = Object.values(earlierObjects).flatMap(({ namespace, name, keys }) => {
    const stored = (view.get(configmaps, namespace, name)?.object as ConfigMap | undefined)?.data ?? {}
    return Object.entries(keys).flatMap(([own, key]) => (own in stored ? [[key, stored[own]]] : []))
  })
  return data || earlier.length > 0 ? { ...Object.fromEntries(earlier), ...data } : undefined
}

export const state = (): Declaration[] => [
  configMapSettings(backupObject.name, backupSchema, {
    exportedData: withEarlierValues,
    about:
      'The [backup settings](../tasks/backup.md#keep-the-settings-in-git). A key that is absent leaves the value in `skein-snapshots` or `skein-volume-backups` in force.',
    keys: {
      destinations: 'On each line `ADDRESS secret=NAME`, and optionally `nodes=NAME,NAME`. At most 8.',
      every: 'The interval between backups, from `10s` to `366d`, or `never`.',
      keep: 'The number of cluster backups, and of backups of each volume, to keep in each place, from 1 to 1000.',
      volumes:
        '`true` backs up volumes with each scheduled cluster backup. `false` also turns off the warning about volumes without a backup.',
      volumeRate: "The limit of each node's volume uploads in bytes per second, from `20k`, or `none`.",
    },
  }),
  secretSettings(backupSecrets, credentialsSchema, {
    otherName: 'error',
    about: 'The credentials of a [backup destination](../tasks/backup.md#copy-backups-off-site).',
    keys: {
      AWS_ACCESS_KEY_ID: 'Required for S3.',
      AWS_SECRET_ACCESS_KEY: 'Required for S3.',
      AWS_SESSION_TOKEN: 'For temporary credentials.',
      AWS_REGION: 'S3 needs this or `AWS_ENDPOINT_URL`.',
      AWS_ENDPOINT_URL: "The URL of an S3 server other than Amazon's.",
      S3_ADDRESSING_STYLE: '`path`, which is the default, or `virtual`.',
      S3_DELETE_VERSIONS: '`true` deletes all versions of each file that Skein deletes.',
      SFTP_HOST_KEY: "Required for SFTP: the fingerprint of the server's key.",
      SFTP_KEY_FILE: 'Refused in a Secret. Use `SFTP_KEY`.',
      SFTP_KEY_PASSPHRASE: 'The passphrase of the private key.',
      SFTP_PASSWORD: 'SFTP needs this or `SFTP_KEY`.',
      SFTP_KEY: 'The private key itself.',
    },
  }),
  configMapSettings(scheduleObject.name, scheduleSchema, {
    exportedData: () => undefined,
    about: 'The [backup](../tasks/backup.md) schedule. `skein backup schedule` writes this object.',
    keys: {
      every: 'The interval between backups, from `10s` to `366d`, or `never`.',
      keep: 'The number of backups to keep on each node that stores them and in each destination, from 1 to 1000.',
    },
  }),
  ...Object.values(earlierObjects).map(overriddenKeys),
  managedConfigMap(stateObject.name, `the settings are in ${backupObject.name}`, {
    about: 'What Skein remembers about backups.',
  }),
]
