import { defineFeature } from '../../framework/feature.ts'

/** Serves Ingresses and Gateways with HAProxy. */
export const ingress = defineFeature({
  name: 'ingress',
  commands: [
    {
      name: 'ingress',
      summary: "list the Ingresses and Gateways that are served, with what is wrong; print Gateway API's definitions",
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
})
