import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Runs Docker Compose projects. It has no background work, and starts after the API so that its writes pass admission. */
export const compose = defineFeature({
  name: 'compose',
  commands: [
    {
      name: 'up',
      summary: 'start or update a Docker Compose project on this node',
      load: () => import('./command/up.ts'),
    },
    {
      name: 'down',
      summary: 'stop and remove a Docker Compose project, and keep its volumes',
      load: () => import('./command/down.ts'),
    },
  ],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
