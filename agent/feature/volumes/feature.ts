import { defineFeature } from '../../framework/feature.ts'

/** Lists, undeletes and purges the local-path volumes of all nodes. */
export const volumes = defineFeature({ name: 'volumes', load: () => import('./start.ts') })

/** Holds this node's images of `copied` and `mirrored` volumes, and provides them to its pods. */
export const volumeHolder = defineFeature({ name: 'volume-holder', load: () => import('./node/start.ts') })
