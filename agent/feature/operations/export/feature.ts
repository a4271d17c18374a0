import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Prints the settings that the features declare, as manifests. */
export const settingsExport = defineFeature({
  name: 'export',
  commands: [
    {
      name: 'export',
      summary: "print the cluster's settings as manifests for Git",
      load: () => import('./command.ts'),
    },
  ],
  use: () => import('./rpc.ts'),
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
