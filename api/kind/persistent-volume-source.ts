import type { ApiObject, KubernetesObject } from '../object/object.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import type { Registry } from '../resource/registry.ts'
import { updateObject } from '../resource/write/write.ts'
import { persistentvolumeclaims, persistentvolumes } from '../schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../schema/generated/types/core-v1.ts'

/**
 * Stores a PV with another source and node affinity, in one transaction, so that its PVC stays bound. Clients cannot do
 * this, because both fields are immutable and the subresource is not served. The PV must carry its resourceVersion.
 */
export function replaceVolumeSource(registry: Registry, user: string, volume: PersistentVolume): Promise<void> {
  return replace(registry, user, persistentvolumes, volume)
}

/** The same for a bound PVC with another `volumeName`. */
export function rebindClaim(registry: Registry, user: string, claim: PersistentVolumeClaim): Promise<void> {
  return replace(registry, user, persistentvolumeclaims, claim)
}

async function replace<T extends KubernetesObject>(
  registry: Registry,
  user: string,
  ref: ResourceRef<T>,
  changed: T,
): Promise<void> {
  const definition = registry.definitionOf(ref)
  const { namespace = '', name = '' } = changed.metadata!
  const context = { user: { name: user, groups: [] }, isTrusted: true, fieldManager: 'skein', warn() {} }
  await updateObject(
    registry,
    { definition, namespace, name, context },
    {
      subresource: 'source',
      verb: 'update',
      compute: () => JSON.parse(JSON.stringify(changed)) as ApiObject,
      validate: (object) => definition.validate(object, undefined),
    },
  )
}
