import { defineFeature } from '../../../framework/feature.ts'

/** Applies the files in /etc/skein/manifests to the cluster. */
export const manifests = defineFeature({
  name: 'manifests',
  state: () => import('./state.ts'),
  commands: [
    {
      name: 'manifests',
      summary: 'list and apply the files in /etc/skein/manifests',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: {
    note: 'Applies no files, and warns if there are any.',
    load: async () => ({ start: (await import('./start.ts')).startOnEdge }),
  },
})
