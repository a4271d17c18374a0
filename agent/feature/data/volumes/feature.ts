import { defineFeature } from '../../../framework/feature.ts'

/** Lists, undeletes and purges the local-path volumes of all nodes. */
export const volumes = defineFeature({ name: 'volumes', load: () => import('./start.ts') })

/** Lets full peers do the same with an edge node's volumes. */
export const edgeVolumes = defineFeature({ name: 'edge-volumes', load: () => import('./edge-start.ts') })

/** Holds this node's images of `copied` and `mirrored` volumes, and provides them to its pods. */
export const volumeHolder = defineFeature({ name: 'volume-holder', load: () => import('./node/start.ts') })
