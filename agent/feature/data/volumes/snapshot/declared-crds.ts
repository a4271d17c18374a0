import type { DeclaredCrds } from '../../../../framework/state/declaration.ts'
import { snapshotClasses, snapshotContents, volumeSnapshots } from './kinds.ts'

export const snapshotCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [volumeSnapshots, snapshotContents, snapshotClasses],
  load: () => import('./definitions.ts'),
  installedBy: 'Their first object, or `skein volumes definitions`',
}
