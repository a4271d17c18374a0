import { defineFeature } from '../../framework/feature.ts'

/** Issues and renews TLS certificates for Ingresses and Gateways. */
export const siteCertificates = defineFeature({
  name: 'site-certificates',
  commands: [
    {
      name: 'certificate',
      summary: "certificates of sites: set up ACME, or trust the cluster's own authority",
      load: () => import('./command.ts'),
    },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
})
