import {
  nodes as nodesRef,
  persistentvolumeclaims,
  persistentvolumes,
  pods as podsRef,
} from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { putCondition } from '../../object/condition.ts'
import {
  hasFinalizer,
  isDeleting,
  keyFor,
  keyOf,
  namespaceOf,
  withFinalizer,
  withoutFinalizer,
} from '../../object/meta.ts'
import { isFinished } from '../../object/pod.ts'
import { claimNamesOf } from '../../object/pod-pvcs.ts'
import { isLocalPath, isOnNode } from '../../object/volume-match.ts'

const claimFinalizer = 'kubernetes.io/pvc-protection'
const volumeFinalizer = 'kubernetes.io/pv-protection'
/** Set by the local-path provisioner while the volume's node still has its data. */
const dataFinalizer = 'external-provisioner.volume.kubernetes.io/finalizer'
const claimIndex = 'claim'
const used = {
  type: 'Unused',
  status: 'False',
  reason: 'PodUsingPVC',
  message: 'A pod is currently referencing this PVC',
}
const unused = {
  type: 'Unused',
  status: 'True',
  reason: 'NoPodsUsingPVC',
  message: 'No pods are currently referencing this PVC',
}

/** Keys of the claims a pod uses. */
function claimKeysOf(pod: Pod): string[] {
  return claimNamesOf(pod).map((name) => keyFor(namespaceOf(pod), name))
}

/** The pod could still touch the claim's data: it is on a node and has not ended. */
function uses(pod: Pod): boolean {
  return Boolean(pod.spec?.nodeName) && !isFinished(pod)
}

/**
 * Delays the deletion of a PVC until no pod uses it, and records since when a bound PVC has been unused.
 * Source: k8s.io/kubernetes/pkg/controller/volume/pvcprotection/pvc_protection_controller.go.
 */
export function claimProtectionController({ client, informers, clock }: ControlContext): ControllerDefinition {
  const claims = informers.of(persistentvolumeclaims)
  const pods = informers.indexed(podsRef, claimIndex, claimKeysOf)
  return {
    name: 'pvc-protection-controller',
    watches: [
      watch(persistentvolumeclaims, (claim: PersistentVolumeClaim) => [keyOf(claim)]),
      watch(podsRef, claimKeysOf),
    ],
    async reconcile(key, writer) {
      const claim = claims.get(key)
      if (!claim) return undefined
      const isProtected = hasFinalizer(claim, claimFinalizer)
      if (!isDeleting(claim)) {
        if (!isProtected) await writer.update(persistentvolumeclaims, withFinalizer(claim, claimFinalizer))
        else if (claim.status?.phase === 'Bound') {
          const use = pods.byIndex(claimIndex, key).every(isFinished) ? unused : used
          if (claim.status.conditions?.some(({ type, status }) => type === use.type && status === use.status))
            return undefined
          const conditions = putCondition(claim.status.conditions, use, clock.nowMs())
          await writer.updateStatus(persistentvolumeclaims, { ...claim, status: { ...claim.status, conditions } })
        }
      } else if (isProtected && !pods.byIndex(claimIndex, key).some(uses)) {
        // The claim's data goes for this, and the informer may not have its newest pod: the newest state has.
        const { items } = await client.resource(podsRef, namespaceOf(claim)).list()
        if (items.some((pod) => uses(pod) && claimKeysOf(pod).includes(key))) return undefined
        await writer.update(persistentvolumeclaims, withoutFinalizer(claim, claimFinalizer))
      }
      return undefined
    },
  }
}

/**
 * Delays the deletion of a PV while it is bound. Does not wait for a deleted node.
 * Source: k8s.io/kubernetes/pkg/controller/volume/pvprotection/pv_protection_controller.go.
 */
export function volumeProtectionController({ informers }: ControlContext): ControllerDefinition {
  const volumes = informers.of(persistentvolumes)
  const nodes = informers.of(nodesRef)
  return {
    name: 'pv-protection-controller',
    watches: [
      watch(persistentvolumes, (volume: PersistentVolume) => [keyOf(volume)]),
      {
        ref: nodesRef,
        added: () => [],
        updated: () => [],
        deleted: () => volumes.list().filter(isDeleting).map(keyOf),
      },
    ],
    async reconcile(key, writer) {
      const volume = volumes.get(key)
      if (!volume) return undefined
      const isProtected = hasFinalizer(volume, volumeFinalizer)
      if (!isDeleting(volume)) {
        if (!isProtected) await writer.update(persistentvolumes, withFinalizer(volume, volumeFinalizer))
      } else if (isProtected && volume.status?.phase !== 'Bound') {
        await writer.update(persistentvolumes, withoutFinalizer(volume, volumeFinalizer))
      } else if (hasFinalizer(volume, dataFinalizer) && isLocalPath(volume) && volume.status?.phase !== 'Bound') {
        const hasNode = nodes.list().some((node) => isOnNode(volume, node))
        if (!hasNode) await writer.update(persistentvolumes, withoutFinalizer(volume, dataFinalizer))
      }
      return undefined
    },
  }
}
