import { isReason } from '../../object/api-error.ts'
import type { ApiObject } from '../../object/object.ts'
import { invalid } from '../../object/status.ts'
import type { Item } from '../cache/item.ts'
import type { Registry } from '../registry.ts'
import { checkName, refuseUid } from './object-metadata.ts'
import type { Target } from './target.ts'
import { createObject, maxAttempts, updateObject } from './write.ts'

/**
 * PUT of a whole object, or of what one of its subresources shows. `make` gives what was sent, anew for each attempt, in
 * the form that is stored. Some kinds are created when they are not there.
 */
export async function replaceObject(
  registry: Registry,
  target: Target,
  subresource: string,
  make: () => ApiObject,
): Promise<{ item: Item; created: boolean }> {
  const { definition, name } = target
  const { strategy } = definition
  const compute = () => {
    const object = make()
    // To upstream that is no version.
    if (object.metadata?.resourceVersion === '0') delete object.metadata.resourceVersion
    if (strategy.needsVersion && !object.metadata?.resourceVersion) {
      const message = 'Invalid value: 0: must be specified for an update'
      throw invalid(definition, name, [{ reason: 'FieldValueInvalid', message, field: 'metadata.resourceVersion' }])
    }
    return object
  }
  const options = {
    subresource,
    compute,
    ignoresCurrent: true,
    verb: 'update',
    ...strategy.subresources?.[subresource],
  }
  for (let attempt = 1; ; attempt++) {
    try {
      return { item: await updateObject(registry, target, options), created: false }
    } catch (error) {
      if (!strategy.isMadeByUpdate || subresource !== '' || !isReason(error, 'NotFound')) throw error
    }
    try {
      return {
        item: await createObject(registry, target, () => toBeMade(target, make()), { isNamed: true }),
        created: true,
      }
    } catch (error) {
      // Somebody else made it meanwhile: then it is there to be replaced.
      if (!isReason(error, 'AlreadyExists') || attempt >= maxAttempts) throw error
    }
  }
}

function toBeMade(target: Target, object: ApiObject): ApiObject {
  checkName(target, object)
  refuseUid(target, object)
  delete object.metadata.resourceVersion
  return object
}
