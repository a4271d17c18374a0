import { defineFeature } from '../../../framework/feature.ts'

/** Records when each address and workload served in the last 30 days, for `skein health --past` and the dashboard. */
export const availability = defineFeature({
  name: 'availability',
  load: () => import('./start.ts'),
  edge: { note: 'Keeps no record. Full peers record its workloads.' },
})
