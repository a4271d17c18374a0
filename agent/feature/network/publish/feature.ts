import { defineFeature } from '../../../framework/feature.ts'
import { publishFlags } from './flags.ts'

/** Exposes applications behind NAT through a public host, by reverse tunnels. */
export const publish = defineFeature({
  name: 'publish',
  neededFor: 'serving',
  state: () => import('./settings.ts'),
  flags: publishFlags,
  commands: [
    {
      name: 'publish',
      summary: 'expose an application behind NAT through a public node or rendezvous',
      load: () => import('./command.ts'),
    },
  ],
  use: () => import('./use.ts'),
  load: () => import('./start.ts'),
  edge: { note: 'Ends no tunnels of published applications.' },
})
