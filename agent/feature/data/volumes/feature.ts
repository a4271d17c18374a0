import { defineFeature } from '../../../framework/feature.ts'
import { volumeFlags } from './flags.ts'

/** Lists, undeletes and purges the local-path volumes of all nodes. */
export const volumes = defineFeature({
  name: 'volumes',
  admission: () => import('./flux-pruning.ts'),
  load: () => import('./start.ts'),
  edge: {
    note: 'Full peers reach its `local-path` volumes and its trash with `--node`.',
    load: () => import('./edge-start.ts'),
  },
})

/** Holds this node's images of `copied` and `mirrored` volumes, and provides them to its pods. */
export const volumeHolder = defineFeature({
  name: 'volume-holder',
  neededFor: 'pods',
  flags: volumeFlags,
  warnings: () => [import('./node/warnings.ts'), import('./shutdown/warnings.ts'), import('./sharing/warnings.ts')],
  hooks: { checkHost: () => import('./node/check-host.ts'), uninstallAfterPods: () => import('./node/uninstall.ts') },
  load: () => import('./node/start.ts'),
  edge: { note: 'Has no `copied` or `mirrored` volumes.' },
})
