import { defineFeature } from '../../../framework/feature.ts'

/** Warns if a flag that should be the same on all nodes is missing on some. */
export const sharedFlags = defineFeature({
  name: 'shared-flags',
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: 'same',
})
