import { defineFeature } from '../../../framework/feature.ts'

/** Stops an isolated server's databases before another server starts them. It is essential because it must fail closed. */
export const fencing = defineFeature({
  name: 'fencing',
  warnings: () => [import('./warnings.ts'), import('./grants/warnings.ts'), import('./external/warnings.ts')],
  hooks: {
    checkHost: () => import('./host-watchdog.ts'),
    statusRows: () => import('./status.ts'),
    uninstallBeforePods: () => import('./uninstall.ts'),
    uninstallAfterPods: () => import('./uninstall.ts'),
  },
  load: () => import('./start.ts'),
  edge: { note: 'Never fenced, so its StatefulSet pods do not fail over.' },
})
