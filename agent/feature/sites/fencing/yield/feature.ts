import { defineFeature } from '../../../../framework/feature.ts'

/** Moves the protected pods of a server that is alive but cannot run them. */
export const yielding = defineFeature({
  name: 'yield',
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: { note: 'Never fenced, so it keeps its pods when its disk fails.' },
})
