import { defineFeature, servedByPeers } from '../../../framework/feature.ts'

/** Authenticates users by the tokens of OpenID Connect providers. */
export const oidc = defineFeature({
  name: 'oidc',
  state: () => import('./settings.ts'),
  commands: [
    { name: 'oidc', summary: 'check OpenID Connect providers and their tokens', load: () => import('./command.ts') },
  ],
  warnings: () => [import('./warnings.ts')],
  load: () => import('./start.ts'),
  edge: servedByPeers,
})
