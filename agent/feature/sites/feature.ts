import { defineFeature } from '../../framework/feature.ts'

/** Groups the nodes into sites. */
export const sites = defineFeature({
  name: 'sites',
  warnings: () => [import('./warnings.ts')],
  controllers: () => import('./crd.ts'),
  load: () => import('./start.ts'),
})
