import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Before the log is opened: holds the feature level back, and replaces an executable that is too old for the log. */
export const upgradeCatchUp = defineFeature({
  name: 'upgrade-catch-up',
  load: () => import('./before-store.ts'),
  edge: servedByPeers,
})

/** Ends a trial that skips a release, before the controllers, the API server and the container runtime start. */
export const upgradeSkew = defineFeature({
  name: 'upgrade-skew',
  load: () => import('./after-store.ts'),
  edge: servedByPeers,
})

/** Rolls out signed releases and reboots hosts, one node at a time. */
export const upgrade = defineFeature({
  name: 'upgrade',
  neededFor: 'repair',
  state: () => import('./model/settings.ts'),
  commands: [
    {
      name: 'upgrade',
      summary: 'upgrade all nodes to a signed release, or roll back',
      load: () => import('./command/command.ts'),
    },
  ],
  warnings: () => [import('./model/warnings.ts'), import('./model/risks.ts')],
  load: () => import('./start.ts'),
  edge: { note: 'Is upgraded after all full peers. Does not reboot its host.', load: () => import('./edge/start.ts') },
})
