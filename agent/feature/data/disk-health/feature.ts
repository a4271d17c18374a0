import { defineFeature } from '../../../framework/feature.ts'

/** Warns about disks that show signs of failure, or wear out quickly. */
export const diskHealth = defineFeature({
  name: 'disk-health',
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: 'same',
})
