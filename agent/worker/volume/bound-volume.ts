import { existsSync } from 'node:fs'
import type { Client } from '../../../api/client/client.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../api/schema/generated/resources.ts'
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  Volume,
} from '../../../api/schema/generated/types/core-v1.ts'
import { allContainers } from '../model/state.ts'
import { localObject } from './driver/local-object.ts'
import { SetupError } from './driver/setup-error.ts'
import { fenceOf } from './local-path/conversion.ts'

export interface BoundVolume {
  claim: PersistentVolumeClaim
  volume: PersistentVolume
  /** By one of the pod's volumes at least. */
  isWritten: boolean
}

/** Resolves a pod's PVC volume to its PVC and PV. Throws the reason if the pod cannot use it. */
export async function boundVolume(client: Client, pod: Pod, own: Volume): Promise<BoundVolume> {
  // The leader makes the claim of an ephemeral volume, under this name.
  const claimNameOf = ({ name, ephemeral, persistentVolumeClaim }: Volume) =>
    ephemeral ? `${pod.metadata!.name}-${name}` : persistentVolumeClaim?.claimName
  const claimName = claimNameOf(own)!
  const claim = await localObject(client, persistentvolumeclaims, claimName, pod.metadata!.namespace)
  if (!claim) throw new Error(`persistentvolumeclaim "${claimName}" not found`)
  if (own.ephemeral && !claim.metadata?.ownerReferences?.some(({ uid }) => uid === pod.metadata!.uid)) {
    throw new Error(`PVC ${claimName} was not created for the pod (pod is not owner)`)
  }
  const name = claim.spec?.volumeName
  if (claim.status?.phase !== 'Bound' || !name) throw new Error(`persistentvolumeclaim "${claimName}" is not bound yet`)
  const volume = await localObject(client, persistentvolumes, name)
  if (!volume || volume.spec?.claimRef?.uid !== claim.metadata!.uid) {
    throw new Error(`persistent volume ${name} is not bound to persistentvolumeclaim "${claimName}"`)
  }
  const { volumeMode = 'Filesystem', csi, nfs, local } = volume.spec!
  if (local && existsSync(fenceOf(local.path))) {
    throw new Error(`persistentvolumeclaim "${claimName}" is being converted: the pod starts when its data is copied`)
  }
  const wrong = volumeMode === 'Block' ? 'volumeMounts' : 'volumeDevices'
  if (allContainers(pod).some((container) => container[wrong]?.some((use) => use.name === own.name))) {
    throw new SetupError(
      `Unable to attach or mount volumes: volume ${own.name} has volumeMode ${volumeMode}, but is specified in ${wrong}`,
    )
  }
  const all = pod.spec!.volumes!
  // Both would be mounted at one place.
  if (all.some((other) => other.name === name && ((other.csi && csi) || (other.nfs && nfs)))) {
    throw new Error(`the pod's volume "${name}" has the same name as this persistent volume: give it another name`)
  }
  const isWritten = all.some((other) => claimNameOf(other) === claimName && !other.persistentVolumeClaim?.readOnly)
  return { claim, volume, isWritten }
}
