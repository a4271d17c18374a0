import { ignoreNotFound, isReason } from '../../../api/object/api-error.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import type { ClaimResult } from '../object/controller-ref.ts'
import {
  type ApiObject,
  controllerReference,
  hasFinalizer,
  isDeleting,
  nameOf,
  namespaceOf,
  uidOf,
  withFinalizer,
  withMetadata,
  withoutFinalizer,
} from '../object/meta.ts'
import type { ControlContext } from './context.ts'
import type { Writer } from './writer.ts'

/**
 * Adopts and releases the objects in a ClaimResult; true if anything was written. Before adopting, it confirms with the
 * API server that the owner is unchanged and not terminating, because the informer may lag.
 * Source: k8s.io/kubernetes/pkg/controller/controller_ref_manager.go, AdoptPod, ReleasePod, RecheckDeletionTimestamp.
 * @param finalizer added on adoption and removed on release
 */
export async function adoptAndRelease<O extends ApiObject, T extends ApiObject>(
  context: ControlContext,
  writer: Writer,
  ownerRef: ResourceRef<O>,
  owner: O,
  ref: ResourceRef<T>,
  { adopt, release }: ClaimResult<T>,
  finalizer?: string,
): Promise<boolean> {
  const mayAdopt = adopt.length > 0 && (await isStillThere(context, ownerRef, owner))
  if (mayAdopt) {
    const reference = controllerReference(ownerRef, owner)
    for (const object of adopt) {
      const ownerReferences = [...(object.metadata?.ownerReferences ?? []), reference]
      const adopted = withMetadata(object, { ownerReferences })
      const isHeld = finalizer === undefined || hasFinalizer(object, finalizer)
      await writer.update(ref, isHeld ? adopted : withFinalizer(adopted, finalizer)).catch(ignoreNotFound)
    }
  }
  for (const object of release) {
    const ownerReferences = object.metadata?.ownerReferences?.filter(({ uid }) => uid !== uidOf(owner))
    const released = withMetadata(object, { ownerReferences })
    await writer
      .update(ref, finalizer === undefined ? released : withoutFinalizer(released, finalizer))
      .catch(ignoreNotFound)
  }
  return mayAdopt || release.length > 0
}

async function isStillThere<O extends ApiObject>(
  context: ControlContext,
  ref: ResourceRef<O>,
  owner: O,
): Promise<boolean> {
  try {
    const fresh = await context.client.resource(ref, namespaceOf(owner)).get(nameOf(owner))
    return uidOf(fresh) === uidOf(owner) && !isDeleting(fresh)
  } catch (error) {
    if (isReason(error, 'NotFound')) return false
    throw error
  }
}
