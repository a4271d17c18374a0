import type { ApiObject } from '../object/object.ts'
import type { Registry } from '../resource/registry.ts'
import { updateObject } from '../resource/write/write.ts'
import { persistentvolumes } from '../schema/generated/resources.ts'
import type { PersistentVolume } from '../schema/generated/types/core-v1.ts'

/**
 * Stores a PV with another source and node affinity, in one transaction, so that its PVC stays bound. Clients cannot do
 * this, because both fields are immutable and the subresource is not served. The PV must carry its resourceVersion.
 */
export async function replaceVolumeSource(registry: Registry, user: string, volume: PersistentVolume): Promise<void> {
  const definition = registry.definitionOf(persistentvolumes)
  const context = { user: { name: user, groups: [] }, isTrusted: true, fieldManager: 'skein', warn() {} }
  await updateObject(
    registry,
    { definition, namespace: '', name: volume.metadata!.name!, context },
    {
      subresource: 'source',
      verb: 'update',
      compute: () => JSON.parse(JSON.stringify(volume)) as ApiObject,
      validate: (object) => definition.validate(object, undefined),
    },
  )
}
