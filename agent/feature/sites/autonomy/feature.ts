import { defineFeature } from '../../../framework/feature.ts'
import { autonomyFlags } from './flags.ts'

/** Lets a cut-off site manage its autonomous namespaces on a branch. It starts before the components that use the branch. */
export const autonomy = defineFeature({
  name: 'autonomy',
  flags: autonomyFlags,
  state: () => import('./node/state.ts'),
  warnings: () => [import('./node/warnings.ts')],
  hooks: { statusRows: () => import('./node/status.ts') },
  load: () => import('./start.ts'),
  edge: { note: 'Keeps its pods running while cut off, but accepts no changes.' },
})
