import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Groups the nodes into sites. */
export const sites = defineFeature({
  name: 'sites',
  commands: [
    {
      name: 'site',
      summary: 'list, name and check the sites: groups of nodes that share a local network',
      load: () => import('./command.ts'),
    },
    {
      name: 'protect',
      summary: 'give the volumes of one or all namespaces a replica and automatic failover',
      load: () => import('./protect/command.ts'),
    },
  ],
  warnings: () => [
    import('./warnings.ts'),
    import('./protect/warnings.ts'),
    import('./standby/warnings.ts'),
    import('./check/risks.ts'),
  ],
  admission: () => import('./admission.ts'),
  state: () => import('./state.ts'),
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
