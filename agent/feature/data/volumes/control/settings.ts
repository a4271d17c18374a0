import type { ObjectCheck } from '../../../../../api/object/object-check.ts'
import { volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { storageclasses } from '../../../../../api/schema/generated/resources.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { invalidValue } from '../../../../framework/settings-checks.ts'

export function settingsChecks(): ObjectCheck[] {
  const inspect: ObjectCheck['inspect'] = async (object) => {
    const { problems } = (await import('./parameters.ts')).readClass(object as unknown as StorageClass)
    return problems.map(({ field, value, message }) => invalidValue(field, value, message))
  }
  return [{ resources: [storageclasses], matches: ({ provisioner }) => provisioner === volumeDriver, inspect }]
}
