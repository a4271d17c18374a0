import { defineFeature } from '../../../framework/feature.ts'

/** Adds IPv6 to a running IPv4 cluster. */
export const ipv6 = defineFeature({
  name: 'ipv6',
  commands: [{ name: 'ipv6', summary: 'make an IPv4 cluster dual stack', load: () => import('./command.ts') }],
  load: () => import('./start.ts'),
  edge: {
    note: "Follows the cluster's ranges.",
    load: async () => ({ start: (await import('./own-node.ts')).startOnEdge }),
  },
})
