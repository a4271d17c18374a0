import { defineFeature } from '../../../framework/feature.ts'

/** Serves Ingresses and Gateways with HAProxy. */
export const ingress = defineFeature({
  name: 'ingress',
  neededFor: 'serving',
  state: () => import('./settings.ts'),
  commands: [
    {
      name: 'ingress',
      summary: 'list Ingresses and Gateways with their problems, and print the Gateway API CRDs',
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  hooks: { uninstallBeforePods: () => import('./haproxy/processes.ts') },
  use: () => import('./use.ts'),
  load: () => import('./start.ts'),
  edge: 'same',
})
