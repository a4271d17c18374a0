import { defineFeature } from '../../../framework/feature.ts'
import { trafficFlags } from './flags.ts'

/** Counts the traffic that leaves or enters this node's local network, per day and purpose. `skein network` shows it. */
export const traffic = defineFeature({
  name: 'traffic',
  flags: trafficFlags,
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: 'same',
})
