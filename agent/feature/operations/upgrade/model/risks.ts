import { defineRisk } from '../../../../framework/warning.ts'

export const upgradeUnconfirmed = defineRisk(
  {
    code: 'upgrade-unconfirmed',
    summary: 'All nodes were upgraded by hand, and protected namespaces still work as in the previous release.',
    remedy: 'When you no longer need a downgrade, run skein upgrade confirm.',
  },
  () => ({ text: 'the upgrade is not confirmed, so protected namespaces still fail over as in the previous release' }),
)
