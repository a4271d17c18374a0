import { defineFeature } from '../../../framework/feature.ts'

/** Limits the rate and the hours of the images, upgrades and backups that cross a site's uplink. */
export const bandwidth = defineFeature({
  name: 'bandwidth',
  neededFor: 'pods',
  state: () => import('./settings.ts'),
  commands: [
    {
      name: 'bandwidth',
      summary: 'limit image, upgrade and backup traffic per site',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: {
    note: 'Follows the limits, but cannot change them.',
    load: async () => ({ start: (await import('./start.ts')).startOnEdge }),
  },
})
