import { defineRisk } from '../../../../framework/warning.ts'

export const upgradeUnconfirmed = defineRisk(
  {
    code: 'upgrade-unconfirmed',
    summary:
      'The cluster was upgraded by hand or restored from an earlier release, and still writes only data that the previous release can read.',
    remedy: 'When you no longer need a downgrade, run skein upgrade confirm.',
  },
  () => ({ text: 'the upgrade is not confirmed, so new data formats are not used yet' }),
)
