import { defineFeature } from '../../../framework/feature.ts'

/** Names and tests a site's witness, and gives a cluster of two its arbiter. An existing pair fails over without this feature. */
export const witness = defineFeature({
  name: 'witness',
  commands: [
    {
      name: 'witness',
      summary: 'run or choose the witness that makes two servers highly available',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: { note: 'Never votes, so it does not count as one of the two servers.' },
})
