import { defineFeature } from '../../../framework/feature.ts'

/** Unlocks this node's neighbours. It starts first, because the rest of the node may wait for those neighbours. */
export const lockShares = defineFeature({
  name: 'lock-shares',
  load: () => import('./node/neighbour-shares.ts'),
  edge: 'same',
})

/** Encrypts the data directory and the volumes, and keeps the unlock methods working. */
export const lock = defineFeature({
  name: 'lock',
  commands: [
    {
      name: 'lock',
      summary: "encrypt this node's data and volumes, and choose how they are unlocked at boot",
      load: () => import('./command/lock.ts'),
    },
    {
      name: 'unlock',
      summary: "unlock this node's encrypted data with the recovery key",
      load: () => import('./command/unlock.ts'),
    },
  ],
  warnings: () => [import('./state/warnings.ts')],
  hooks: { statusRows: () => import('./command/text.ts') },
  load: () => import('./node/start.ts'),
  edge: 'same',
})
