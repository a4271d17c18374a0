import { defineFeature } from '../../../framework/feature.ts'

/** Observes whether each published address serves its clients. */
export const addresses = defineFeature({
  name: 'addresses',
  load: () => import('./start.ts'),
  edge: 'same',
})
