import { defineFeature } from '../../framework/feature.ts'

/** Lists, undeletes and purges the local-path volumes of all nodes. */
export const volumes = defineFeature({ name: 'volumes', load: () => import('./start.ts') })
