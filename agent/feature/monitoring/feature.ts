import { defineFeature } from '../../framework/feature.ts'

/** Serves metrics, and prints the configuration for Prometheus and Grafana. */
export const monitoring = defineFeature({
  name: 'monitoring',
  commands: [
    {
      name: 'monitoring',
      summary: 'print what Prometheus and Grafana need for this cluster: scraping, alerts, boards',
      load: () => import('./command.ts'),
    },
  ],
  load: () => import('./start.ts'),
})
