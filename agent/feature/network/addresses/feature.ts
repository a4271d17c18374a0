import { defineFeature } from '../../../framework/feature.ts'

/** Observes whether each published address serves its clients. */
export const addresses = defineFeature({
  name: 'addresses',
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: {
    note: 'Reports its outages to its uplink. It sees no workloads, so a Service without any pod is unknown.',
    load: () => import('./edge.ts'),
  },
})
