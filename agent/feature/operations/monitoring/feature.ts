import { defineFeature } from '../../../framework/feature.ts'

/** Serves metrics, and prints the configuration for Prometheus and Grafana. */
export const monitoring = defineFeature({
  name: 'monitoring',
  commands: [
    {
      name: 'monitoring',
      summary: 'print configuration, alert rules and dashboards for Prometheus and Grafana',
      load: () => import('./command.ts'),
    },
  ],
  load: () => import('./start.ts'),
  edge: {
    note: 'Serves its own metrics with those of the kubelet.',
    load: async () => ({ start: (await import('./start.ts')).startOnEdge }),
  },
})
