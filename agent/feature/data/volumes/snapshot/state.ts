import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { type Declaration, type DeclaredCrds, settingsOfKind } from '../../../../framework/state/declaration.ts'
import { snapshotClasses, snapshotContents, volumeSnapshots } from './kinds.ts'

export const snapshotCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [volumeSnapshots, snapshotContents, snapshotClasses],
  load: () => import('./definitions.ts'),
  installedBy: 'Their first object, or `skein volumes definitions`',
  enable: async ({ client, kind }) =>
    (await import('./install.ts')).installSnapshotApi(client, kind !== snapshotClasses.kind),
}

export const state = (): Declaration[] => [
  snapshotCrds,
  settingsOfKind(snapshotClasses, { exported: (one) => (one.driver === volumeDriver ? one : undefined) }),
]
