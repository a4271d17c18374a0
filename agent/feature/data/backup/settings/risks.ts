import { defineRisk, type RiskFindings } from '../../../../framework/warning.ts'

export const noBackupDestination = defineRisk(
  {
    code: 'no-backup-destination',
    summary: 'No backup is stored outside the cluster.',
    remedy: 'Add a destination with skein backup add-destination.',
  },
  () => ({
    text: 'the loss of all servers would lose everything, because backups have no destination outside the cluster',
  }),
)

export function destinationRisks(destinations: number): RiskFindings {
  const repeats = { code: 'backup-destination-lost', subject: '' }
  return { risks: destinations > 0 ? [] : [{ ...noBackupDestination(), repeats }] }
}
