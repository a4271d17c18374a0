import { defineFeature } from '../../../framework/feature.ts'

/** Applies the files in /etc/skein/manifests to the cluster. */
export const manifests = defineFeature({
  name: 'manifests',
  commands: [
    {
      name: 'manifests',
      summary: 'list and apply the files in /etc/skein/manifests',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
})

/** Reports files that an edge node has no permission to apply. */
export const edgeManifests = defineFeature({
  name: 'edge-manifests',
  load: async () => ({ start: (await import('./start.ts')).startOnEdge }),
})
