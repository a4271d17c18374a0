import { defineFeature } from '../../../framework/feature.ts'

/** Runs the log of a site that has bound namespaces. It is essential because nothing may take a log that is down for no log. */
export const siteLog = defineFeature({
  name: 'site-log',
  subcommands: { site: () => import('./takeover-command.ts') },
  state: () => import('./state.ts'),
  warnings: () => [import('./warnings.ts')],
  hooks: { statusRows: () => import('./status.ts') },
  load: () => import('./start.ts'),
  edge: { note: 'Takes no part, so its StatefulSets and CronJobs wait for the connection.' },
})
