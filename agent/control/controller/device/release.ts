import { isReason } from '../../../../api/object/api-error.ts'
import { pods as podsRef, resourceclaims } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ResourceClaim } from '../../../../api/schema/generated/types/resource-v1.ts'
import { claimFinalizer } from '../../../../api/schema/resource-claims.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import {
  controllerOf,
  hasFinalizer,
  isDeleting,
  keyFor,
  keyOf,
  namespaceOf,
  uidOf,
  withoutFinalizer,
} from '../../object/meta.ts'
import { isFinished } from '../../object/pod.ts'

/** None of its containers runs, or ever will. */
const isDone = (pod: Pod) => isFinished(pod) || (isDeleting(pod) && !pod.spec?.nodeName)

function podUidsOf(claim: ResourceClaim): string[] {
  return [...(claim.status?.reservedFor ?? []), ...(claim.metadata?.ownerReferences ?? [])].map(({ uid }) => uid)
}

/** Removes finished pods from their ResourceClaims, and deallocates the devices after the last pod. */
export function deviceReleaseController({ informers, client }: ControlContext): ControllerDefinition {
  const pods = informers.of(podsRef)
  const claims = informers.indexed(resourceclaims, 'pod', podUidsOf)

  async function isUser(namespace: string, { name, uid }: { name: string; uid: string }): Promise<boolean> {
    const known = pods.get(keyFor(namespace, name))
    if (known && uidOf(known) === uid) return !isDone(known)
    try {
      // The claim may have come here sooner than its pod.
      return uidOf(await client.resource(podsRef, namespace).get(name)) === uid
    } catch (error) {
      if (isReason(error, 'NotFound')) return false
      throw error
    }
  }

  return {
    name: 'resource-claim-release-controller',
    account: 'resource-claim-controller',
    watches: [
      watch(resourceclaims, (claim) => [keyOf(claim)]),
      watch(podsRef, (pod) => claims.byIndex('pod', uidOf(pod)).map(keyOf)),
    ],
    async reconcile(key, writer) {
      let claim = claims.get(key)
      if (!claim) return undefined
      const namespace = namespaceOf(claim)
      const { reservedFor: before = [], allocation } = claim.status ?? {}
      const reservedFor = []
      for (const user of before) {
        if (user.apiGroup || user.resource !== 'pods' || (await isUser(namespace, user))) reservedFor.push(user)
      }
      const isLeft = reservedFor.length < before.length
      // Without the finalizer somebody else has chosen its devices, and takes them back.
      if (reservedFor.length === 0 && hasFinalizer(claim, claimFinalizer) && (isLeft || isDeleting(claim))) {
        if (allocation) claim = await writer.updateStatus(resourceclaims, { ...claim, status: {} })
        await writer.update(resourceclaims, withoutFinalizer(claim, claimFinalizer))
      } else if (isLeft)
        await writer.updateStatus(resourceclaims, { ...claim, status: { ...claim.status, reservedFor } })
      const owner = controllerOf(claim)
      const pod = owner && pods.get(keyFor(namespace, owner.name))
      const isSpent = pod && uidOf(pod) === owner.uid && isDone(pod) && reservedFor.length === 0
      if (isSpent && !isDeleting(claim)) await writer.delete(resourceclaims, claim)
      return undefined
    },
  }
}
