import { defineFeature, servedByPeers } from '../../../../framework/feature.ts'

/** The leader's part of `copied` and `mirrored` volumes: provisioning, placement, handover, failover and the trash. */
export const volumeControl = defineFeature({
  name: 'volume-control',
  state: () => import('./settings.ts'),
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
