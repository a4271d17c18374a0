import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Records client certificates, and revokes users. */
export const users = defineFeature({
  name: 'users',
  state: () => import('./state.ts'),
  commands: [
    { name: 'user', summary: 'add, list and revoke users and their certificates', load: () => import('./command.ts') },
  ],
  warnings: () => [import('./warnings.ts'), import('./risks.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
