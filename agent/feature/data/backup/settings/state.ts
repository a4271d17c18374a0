import { backupSecrets } from '../../../../framework/settings.ts'
import type { Declaration } from '../../../../framework/state/declaration.ts'
import { configMapSettings, managedConfigMap, secretSettings } from '../../../../framework/state/objects.ts'
import { formerObjectCheck } from './former-objects.ts'
import { backupObject, backupSchema, credentialsSchema, stateObject } from './schema.ts'

export const state = (): Declaration[] => [
  configMapSettings(backupObject.name, backupSchema, {
    about:
      'The [backup settings](../tasks/backup.md#keep-the-settings-in-git). `skein backup schedule` and `skein backup add-destination` write this object.',
    keys: {
      destinations: 'On each line `ADDRESS secret=NAME`, and optionally `nodes=NAME,NAME`. At most 8.',
      every: 'The interval between backups, from `10s` to `366d`, or `never`.',
      keep: 'The number of cluster backups, and of backups of each volume, to keep in each place, from 1 to 1000.',
      volumes:
        '`true` backs up volumes with each scheduled cluster backup. `false` also turns off the warning about volumes without a backup. The first `skein backup add-destination` sets `true`. Without a value, only the replicated volumes of [protected namespaces](../tasks/protect.md) are backed up.',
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
  formerObjectCheck,
  managedConfigMap(stateObject.name, `the settings are in ${backupObject.name}`, {
    about: 'What Skein remembers about backups.',
  }),
]
