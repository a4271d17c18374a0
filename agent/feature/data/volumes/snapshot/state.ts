import type { Declaration, DeclaredCrds } from '../../../../framework/state/declaration.ts'
import { snapshotClasses, snapshotContents, volumeSnapshots } from './kinds.ts'

export const snapshotCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [volumeSnapshots, snapshotContents, snapshotClasses],
  load: () => import('./definitions.ts'),
  installedBy: '`skein volumes definitions`',
}

export const state = (): Declaration[] => [snapshotCrds]
