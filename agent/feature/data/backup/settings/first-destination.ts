/** Off-site backups are useless if their key is lost with the servers, so the first destination needs a copy of the key elsewhere. */

import { forbidden } from '../../../../../api/object/status.ts'
import type { AdmissionPlugin } from '../../../../../api/resource/admission.ts'
import { type KeyFiles, keyFilesObstacle, noRecoveryKeyReason } from '../../../../cluster/recovery-key-files.ts'
import { changesBackupDestinations, type SettingsData } from '../../../../framework/settings.ts'

export interface RecoveryKeyFacts {
  publicKey(): string | undefined
  files(): Promise<KeyFiles[]>
}

async function keyObstacle(key: RecoveryKeyFacts): Promise<string | undefined> {
  return key.publicKey() === undefined ? noRecoveryKeyReason : keyFilesObstacle(await key.files())
}

/** @param shown the public half of the key that the administrator has given to the command */
export async function firstDestinationObstacle(key: RecoveryKeyFacts, shown?: string): Promise<string | undefined> {
  const obstacle = await keyObstacle(key)
  if (obstacle !== undefined || shown === key.publicKey()) return obstacle
  return shown === undefined
    ? 'the first destination needs the recovery key: give it on standard input, or with --recovery-key-file'
    : 'this is not the current recovery key of this cluster. If that key is lost, replace it with skein keys rotate --recovery-key-file FILE'
}

/** The check for a ConfigMap from kubectl or GitOps, which cannot ask for the key. */
export function firstDestinationGuard(key: RecoveryKeyFacts): AdmissionPlugin {
  const hasAny = (data: unknown): boolean => Boolean((data as SettingsData | undefined)?.destinations?.trim())
  return {
    name: 'FirstBackupDestination',
    validate(request) {
      const { definition, object, current, context } = request
      if (context.isTrusted || definition.resource !== 'configmaps' || !changesBackupDestinations(request)) return
      if (hasAny(current?.data) || !hasAny(object?.data)) return
      return keyObstacle(key).then((obstacle) => {
        if (obstacle !== undefined) throw forbidden(definition, object!.metadata.name!, obstacle)
      })
    },
  }
}
