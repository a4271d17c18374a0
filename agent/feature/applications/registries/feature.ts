import { defineFeature } from '../../../framework/feature.ts'
import { registryFlags } from './flags.ts'

/** Applies a registries.yaml in k3s's format to each image pull. It has no background work. */
export const registries = defineFeature({
  name: 'registries',
  flags: registryFlags,
  state: () => import('./settings.ts'),
  warnings: () => [import('./warnings.ts')],
  hooks: { checkHost: () => import('./check-host.ts') },
  load: () => import('./start.ts'),
  edge: {
    note: "Reads its own `registries.yaml`, but not the cluster's Secret.",
    load: async () => ({ start: (await import('./start.ts')).startOnEdge }),
  },
})
