import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Enables the encryption of Secrets in an existing cluster, and re-encrypts them after a key rotation. */
export const secrets = defineFeature({
  name: 'secrets',
  state: () => import('./state.ts'),
  commands: [{ name: 'secrets', summary: 'encrypt Secrets at rest', load: () => import('./command.ts') }],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
