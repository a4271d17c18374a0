import { provisionsFolders } from '../../../../../api/object/local-path.ts'
import type { ObjectCheck } from '../../../../../api/object/object-check.ts'
import { protectedClassName, replicatedVolumes, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { storageclasses } from '../../../../../api/schema/generated/resources.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { guardGrantsLevel, replicatedVolumesLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import { invalidValue } from '../../../../framework/settings-checks.ts'
import {
  type Declaration,
  type DeclaredCrds,
  levelUse,
  settingsOfKind,
} from '../../../../framework/state/declaration.ts'

export const volumeCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [replicatedVolumes],
  load: () => import('./crd.ts'),
  installedBy: 'The first copied or mirrored volume',
}

export const replicatedVolumesUse = levelUse(replicatedVolumesLevel, 'a copied or mirrored volume')
export const modeChangesUse = levelUse(guardGrantsLevel, 'a volume that changes between a copy and a mirror')

const builtInClassNames = ['local-path', 'copied', 'mirrored', protectedClassName]

export function state(): Declaration[] {
  const inspect: ObjectCheck['inspect'] = async (object) => {
    const { problems } = (await import('./parameters.ts')).readClass(object as unknown as StorageClass)
    return problems.map(({ field, value, message }) => invalidValue(field, value, message))
  }
  return [
    replicatedVolumesUse,
    modeChangesUse,
    volumeCrds,
    // The parameters of a class cannot be changed, so a built-in class could not be applied.
    settingsOfKind(storageclasses, {
      exported: (one) =>
        (one.provisioner === volumeDriver || provisionsFolders(one.provisioner)) &&
        !builtInClassNames.includes(one.metadata!.name!)
          ? one
          : undefined,
    }),
    { resources: [storageclasses], matches: ({ provisioner }) => provisioner === volumeDriver, inspect },
  ]
}
