import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { type Declaration, type DeclaredCrds, settingsOfKind } from '../../../../framework/state/declaration.ts'
import { snapshotCrds } from './declared-crds.ts'
import { snapshotClasses } from './kinds.ts'

const crdsOnDemand: DeclaredCrds = {
  ...snapshotCrds,
  enable: async ({ client, kind }) =>
    (await import('./install.ts')).installSnapshotApi(client, kind !== snapshotClasses.kind),
}

export const state = (): Declaration[] => [
  crdsOnDemand,
  settingsOfKind(snapshotClasses, { exported: (one) => (one.driver === volumeDriver ? one : undefined) }),
]
