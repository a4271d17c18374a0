import { defineFeature } from '../../../../framework/feature.ts'

/** Snapshots, clones and conversions of replicated volumes. Starts before the holder, whose plug-in moves the data. */
export const volumeSources = defineFeature({
  name: 'volumes-sources',
  state: () => import('../snapshot/state.ts'),
  controllers: () => import('../snapshot/controllers.ts'),
  warnings: () => [import('./warnings.ts'), import('./risks.ts')],
  load: () => import('./start.ts'),
  edge: { note: 'Has no volume snapshots or clones.' },
})
