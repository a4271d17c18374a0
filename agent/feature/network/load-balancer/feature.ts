import { defineFeature } from '../../../framework/feature.ts'
import { loadBalancerFlags } from './flags.ts'

/** Allocates addresses to LoadBalancer Services and announces them on the local network. */
export const loadBalancer = defineFeature({
  name: 'load-balancer',
  neededFor: 'serving',
  state: () => import('./settings.ts'),
  flags: loadBalancerFlags,
  commands: [
    {
      name: 'pool',
      summary: 'manage the address pools for LoadBalancer Services',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./announce/warnings.ts'), import('./risks.ts')],
  controllers: () => import('./controller/load-balancers.ts'),
  hooks: {
    uninstallBeforePods: () => import('./responder/stop.ts'),
    uninstallAfterPods: () => import('./responder/stop.ts'),
  },
  use: () => import('./use.ts'),
  load: () => import('./start.ts'),
  edge: {
    note: "Announces a pool address if no full peer on its network does. Never announces the API's address.",
    use: async () => ({ use: (await import('./use.ts')).useOnEdge }),
    load: () => import('./edge.ts'),
  },
})
