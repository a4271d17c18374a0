import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Encrypts the Secrets that an earlier release stored in clear text, and re-encrypts all after a key rotation. */
export const secrets = defineFeature({
  name: 'secrets',
  state: () => import('./state.ts'),
  commands: [
    { name: 'secrets', summary: 'check the encryption of Secrets at rest', load: () => import('./command.ts') },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
