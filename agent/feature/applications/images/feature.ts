import { defineFeature } from '../../../framework/feature.ts'
import { imageFlags } from './flags.ts'

/** Connects this node's image store to those of the other nodes. It has no background work. */
export const images = defineFeature({
  name: 'images',
  flags: imageFlags,
  commands: [
    { name: 'images', summary: 'list, import, pull and remove container images', load: () => import('./command.ts') },
  ],
  warnings: () => [import('../../../worker/image/sharing/warnings.ts')],
  load: () => import('./start.ts'),
  edge: {
    note: 'Gets the images of its own pods from full peers, and sends none.',
    load: () => import('./edge-start.ts'),
  },
})
