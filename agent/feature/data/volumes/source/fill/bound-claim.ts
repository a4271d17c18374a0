import type { Client } from '../../../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../../../api/object/api-error.ts'
import { persistentvolumeclaims, persistentvolumes } from '../../../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, uidOf } from '../../../../../control/object/meta.ts'
import { AdminRefusal } from '../../../../../framework/admin-rpc.ts'

export interface BoundClaim {
  claim: PersistentVolumeClaim
  bound: PersistentVolume
}

/** Reads the PVC that a command names, with its PV. */
export async function boundClaim(client: Client, pvc: string): Promise<BoundClaim> {
  const [namespace, name, ...rest] = pvc.split('/')
  if (!namespace || !name || rest.length > 0)
    throw new AdminRefusal(`expected a PVC as NAMESPACE/NAME, such as default/data, not ${JSON.stringify(pvc)}`)
  const claim = await client.resource(persistentvolumeclaims, namespace).get(name).catch(ignoreNotFound)
  if (!claim || isDeleting(claim))
    throw new AdminRefusal(`the PVC ${pvc} does not exist or is being deleted: see kubectl get pvc -A`)
  const volumeName = claim.spec?.volumeName
  const bound = volumeName && (await client.resource(persistentvolumes).get(volumeName).catch(ignoreNotFound))
  if (!bound || bound.spec?.claimRef?.uid !== uidOf(claim))
    throw new AdminRefusal(`the PVC ${pvc} is not bound, so it has no data yet`)
  return { claim, bound }
}
