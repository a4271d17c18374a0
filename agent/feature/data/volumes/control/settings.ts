import { provisionsFolders } from '../../../../../api/object/local-path.ts'
import type { ObjectCheck } from '../../../../../api/object/object-check.ts'
import {
  protectedClassName,
  replicatedVolumes,
  sharedAnnotation,
  volumeDriver,
} from '../../../../../api/object/volume-kind.ts'
import { persistentvolumeclaims, storageclasses } from '../../../../../api/schema/generated/resources.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { invalidValue, metadataSettings } from '../../../../framework/settings-checks.ts'
import { type Declaration, type DeclaredCrds, settingsOfKind } from '../../../../framework/state/declaration.ts'

export const volumeCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [replicatedVolumes],
  load: () => import('./crd.ts'),
  installedBy: 'The first copied or mirrored volume',
}

const builtInClassNames = ['local-path', 'copied', 'mirrored', protectedClassName]

export function state(): Declaration[] {
  const inspect: ObjectCheck['inspect'] = async (object) => {
    const { problems } = (await import('./parameters.ts')).readClass(object as unknown as StorageClass)
    return problems.map(({ field, value, message }) => invalidValue(field, value, message))
  }
  return [
    volumeCrds,
    metadataSettings([persistentvolumeclaims], 'annotations', {
      [sharedAnnotation]: (value) => (['true', 'false'].includes(value) ? [] : ['expected "true" or "false"']),
    }),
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
