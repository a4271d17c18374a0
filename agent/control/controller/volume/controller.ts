import type { Client } from '../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import {
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  storageclasses,
} from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, watch } from '../../controller-runtime/controller.ts'
import { isDeleting, keyFor, keyOf, nameOf } from '../../object/meta.ts'
import { claimNamesOf } from '../../object/pod-pvcs.ts'
import { volumeHandleOf } from '../../object/replicated-volume.ts'
import { podsOfGoneClaim } from '../../object/unclaimed-use.ts'
import { isLocalPath } from '../../object/volume-match.ts'
import { planClaim, statusIn, unbound, volumePhase } from './binding.ts'

const volumePrefix = '//volume/'
/** Classes and volumes that a provisioner makes later are seen by their events; this is for what nobody tells. */
const pendingCheckMs = 5 * 60_000

/**
 * Keys are claims (`namespace/name`) and volumes (`//volume/name`).
 * Source: k8s.io/kubernetes/pkg/controller/volume/persistentvolume/pv_controller_base.go.
 */
export function volumeController({ client, informers }: ControlContext): ControllerDefinition {
  const claims = informers.of(persistentvolumeclaims)
  const volumes = informers.of(persistentvolumes)
  const classes = informers.of(storageclasses)
  const isPending = (claim: PersistentVolumeClaim) => claim.status?.phase !== 'Bound'
  const pendingKeys = () => claims.list().filter(isPending).map(keyOf)
  const keysOfVolume = (volume: PersistentVolume) => {
    const { claimRef } = volume.spec ?? {}
    const meant = claimRef ? [keyFor(claimRef.namespace, claimRef.name ?? '')] : pendingKeys()
    return [volumePrefix + nameOf(volume), ...meant]
  }
  /** The PVs whose release waits for pods. */
  const awaitingPods = new Set<string>()
  const keysOfPod = (pod: Pod) => (claimNamesOf(pod).length > 0 ? [...awaitingPods] : [])
  return {
    name: 'persistentvolume-controller',
    account: 'persistent-volume-binder',
    // One at a time: two claims must not be given the same volume.
    concurrency: 1,
    watches: [
      watch(persistentvolumeclaims, (claim: PersistentVolumeClaim) => {
        const { volumeName } = claim.spec ?? {}
        return volumeName ? [keyOf(claim), volumePrefix + volumeName] : [keyOf(claim)]
      }),
      watch(persistentvolumes, keysOfVolume),
      watch(storageclasses, pendingKeys),
      watch(pods, keysOfPod),
    ],
    async reconcile(key, writer) {
      if (key.startsWith(volumePrefix)) {
        awaitingPods.delete(key)
        const volume = volumes.get(key.slice(volumePrefix.length))
        if (!volume) return undefined
        const { namespace, name = '' } = volume.spec?.claimRef ?? {}
        const freed = unbound(volume, claims.get(keyFor(namespace, name)))
        if (freed) {
          await writer.update(persistentvolumes, freed)
          return 1
        }
        let phase = volumePhase(volume, (namespace, name) => claims.get(keyFor(namespace, name)))
        if (phase !== volume.status?.phase) {
          // Its data goes for this, and one informer may be behind another: whether the claim is gone, the newest state says.
          if (phase === 'Released') {
            const claim = await newestClaimOf(client, volume)
            phase = volumePhase(volume, () => claim)
            // Before the list, so that a pod which ends meanwhile queues the PV again.
            awaitingPods.add(key)
            if (await isStillUsed(client, volume, claim)) return undefined
            awaitingPods.delete(key)
          }
          await writer.updateStatus(persistentvolumes, { ...volume, status: statusIn(volume, phase) })
        }
        return undefined
      }
      const claim = claims.get(key)
      if (!claim || isDeleting(claim)) return undefined
      const plan = planClaim(claim, {
        volumes: volumes.list(),
        volume: (name) => volumes.get(name),
        classes: classes.list(),
      })
      if (plan.event) writer.event(claim, plan.event.type, plan.event.reason, plan.event.message)
      if (plan.volume) await writer.update(persistentvolumes, plan.volume)
      if (plan.volumePhase) {
        const { volume, phase } = plan.volumePhase
        await writer.updateStatus(persistentvolumes, { ...volume, status: statusIn(volume, phase) })
      }
      if (plan.claim) await writer.update(persistentvolumeclaims, plan.claim)
      if (plan.claimStatus) {
        await writer.updateStatus(persistentvolumeclaims, { ...claim, status: plan.claimStatus })
      }
      const isMoving = plan.volume ?? plan.volumePhase ?? plan.claim ?? plan.claimStatus
      if (isMoving) return 1
      return isPending(claim) ? pendingCheckMs : undefined
    },
  }
}

/** Unlike upstream, a PV of Skein's own provisioners stays Bound while a pod uses it, so that it cannot reach the trash. */
async function isStillUsed(
  client: Client,
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
): Promise<boolean> {
  if (volume.status?.phase !== 'Bound' || !(isLocalPath(volume) || volumeHandleOf(volume))) return false
  const reference = volume.spec!.claimRef!
  const { items } = await client.resource(pods, reference.namespace).list()
  return podsOfGoneClaim(reference, claim, items).length > 0
}

async function newestClaimOf(client: Client, { spec }: PersistentVolume): Promise<PersistentVolumeClaim | undefined> {
  const { namespace, name = '' } = spec!.claimRef!
  return await client.resource(persistentvolumeclaims, namespace).get(name).catch(ignoreNotFound)
}
