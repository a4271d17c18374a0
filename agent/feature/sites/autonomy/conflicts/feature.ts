import { defineFeature, servedByPeers } from '../../../../framework/feature.ts'

/** Shows and resolves the changes that a merge has held. It starts after the API server, so that its writes pass admission. */
export const conflicts = defineFeature({
  name: 'conflicts',
  commands: [
    {
      name: 'conflicts',
      summary: 'show changes from cut-off sites that could not be merged',
      load: () => import('./list-command.ts'),
    },
    {
      name: 'resolve',
      summary: "resolve a conflict by keeping the site's or the cluster's version",
      load: () => import('./resolve-command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
