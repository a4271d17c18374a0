import { defineRisk, type RiskFindings } from '../../../../../framework/warning.ts'
import { isScheduled, type LocalVolume } from '../../shared/volume.ts'

export const volumeNotBackedUp = defineRisk(
  {
    code: 'volume-not-backed-up',
    isForTenants: true,
    summary:
      'A volume has no backup yet, or no scheduled backups. A replica does not protect against deleted or damaged data.',
    remedy: 'Run skein backup schedule --volumes, or annotate the PVC with skein.local/backup=false.',
  },
  ({ claim, lastBackupMs }: LocalVolume, hasSchedule: boolean) => ({
    object: claim,
    text: `the PVC ${claim} has no ${lastBackupMs ? 'scheduled backups' : 'backup'}`,
    remedy: hasSchedule ? `Run skein volumes backup ${claim}, or wait for the scheduled backup.` : undefined,
  }),
)

/** An administrator who has turned backups off, for all volumes or for one, has accepted the risk already. */
export function volumeRisks(volumes: readonly LocalVolume[], enabled: boolean | undefined): RiskFindings {
  const risks = (enabled === false ? [] : volumes)
    .filter((volume) => !volume.isExcluded && !(volume.lastBackupMs && isScheduled(volume, enabled)))
    .map((volume) => ({
      ...volumeNotBackedUp(volume, isScheduled(volume, enabled)),
      repeats: volume.replicated ? undefined : { code: 'volumes-without-backup', subject: '' },
    }))
  return { risks }
}
