import { type ReplicatedVolume, replicatedVolumes, type VolumeRecord } from '../../../../api/object/volume-kind.ts'
import { cronjobs, persistentvolumeclaims, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import type { CronJob } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, keyFor, keyOf, nameOf, namespaceOf, uidOf } from '../../../control/object/meta.ts'
import { claimNamesOf } from '../../../control/object/pod-pvcs.ts'
import { volumeHandleOf } from '../../../control/object/replicated-volume.ts'
import { isLocalPath } from '../../../control/object/volume-match.ts'
import type { PodGates } from '../../../framework/state/pod-gates.ts'
import type { OwnSiteLog } from '../../../framework/state/site-logs.ts'
import { servedVolumeOf } from '../../../worker/model/static-pod.ts'
import { externalVolumesOf } from './external/volumes.ts'
import type { GuardedPod } from './protocol/records.ts'
import { isBound, type View } from './protocol/view.ts'

/** Looks up the volume of a PVC in the pod's namespace. */
type Storage = (claimName: string) => {
  bound?: PersistentVolume
  volume?: Pick<ReplicatedVolume, 'spec'>
  /** See `PodGates.staysHere`. */
  staysHere?: boolean | undefined
}

function storageIn(view: View, pod: Pod, staysHere?: PodGates['staysHere']): Storage {
  return (name) => {
    const claim = view.get(persistentvolumeclaims, namespaceOf(pod), name)?.object as PersistentVolumeClaim | undefined
    const bound = view.get(persistentvolumes, '', claim?.spec?.volumeName ?? '')?.object as PersistentVolume | undefined
    const volume = bound && view.get(replicatedVolumes, '', volumeHandleOf(bound) ?? '')?.object
    return { bound, volume: volume as ReplicatedVolume | undefined, staysHere: volume && staysHere?.(nameOf(volume)) }
  }
}

function hasLocalVolume(pod: Pod, storage: Storage): boolean {
  // A successor would get a new ephemeral volume.
  const claimNames =
    pod.spec?.volumes?.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []) ?? []
  return claimNames
    .map(storage)
    .some(({ bound, volume, staysHere }) => (bound && isLocalPath(bound)) || (staysHere && !volume?.spec.share))
}

/** Whether a volume on one server's disk keeps the pod, and any successor of the same name, on that server. */
export const isPinned = (pod: Pod, view: View, staysHere?: PodGates['staysHere']): boolean =>
  hasLocalVolume(pod, storageIn(view, pod, staysHere))

/** Whether the pod has PVCs, and all are mirrors that have failed over from that node. A predecessor there can then write nothing. */
export function hasOnlyPromotedMirrors(pod: Pod, from: string, view: View, records: OwnSiteLog['records']): boolean {
  const storage = claimNamesOf(pod).map(storageIn(view, pod))
  const isPromoted = ({ bound, volume }: ReturnType<Storage>): boolean => {
    const { mirror, promotion } = records.get<VolumeRecord>(`volumes/${volumeHandleOf(bound)}`)?.value.status ?? {}
    return !volume?.spec.share && mirror !== undefined && promotion?.from === from && !promotion.forced
  }
  return storage.length > 0 && storage.every(isPromoted)
}

const needsGuard = (volume: Pick<ReplicatedVolume, 'spec'> | undefined): boolean =>
  volume?.spec.mode === 'copied' && volume.spec.policy.failover === 'auto'

/**
 * Why a pod of a bound namespace needs a guard, if it does. The class `mirrored` needs none, because it stops its own writes. A protected
 * volume has one unless it stays here, because it may have no mirror yet, or lose it when a Node is removed.
 */
export function guardReasons(
  pod: Pod,
  storage: Storage,
  cronJob: CronJob | undefined,
): Omit<GuardedPod, 'uid' | 'name' | 'freezer'> | undefined {
  const owner = controllerOf(pod)
  const isOrdinal = owner?.kind === 'StatefulSet' && owner.apiVersion === 'apps/v1' && !hasLocalVolume(pod, storage)
  const isExclusiveJob = cronJob?.spec?.concurrencyPolicy === 'Forbid'
  const volumes = claimNamesOf(pod)
    .map(storage)
    .filter(({ volume, staysHere }) => !volume?.spec.share && !staysHere && needsGuard(volume))
    .map(({ bound = {} }) => volumeHandleOf(bound) ?? '')
  return isOrdinal || isExclusiveJob || volumes.length > 0 ? { isOrdinal, isExclusiveJob, volumes } : undefined
}

/** Undefined if the pod needs no guard. */
export function guardedPod(
  pod: Pod,
  freezer: string,
  site: string,
  view: View,
  records?: OwnSiteLog['records'],
  staysHere?: PodGates['staysHere'],
): GuardedPod | undefined {
  const served = servedVolumeOf(pod)
  if (served) {
    // A file server is guarded in place of its clients, and counts as a pod of their namespace.
    const volume = view.get(replicatedVolumes, '', served)?.object as ReplicatedVolume | undefined
    if (!volume || !needsGuard(volume) || staysHere?.(served) || !isBound(view, volume.spec.claim.namespace, site))
      return undefined
    const name = keyFor(volume.spec.claim.namespace, nameOf(pod))
    return { uid: uidOf(pod), name, freezer, isOrdinal: false, volumes: [served] }
  }
  const namespace = namespaceOf(pod)
  if (!isBound(view, namespace, site)) return undefined
  // Main lacks the Jobs of a branch, but no pod of a CronJob starts without this record.
  const job = records?.get<{ job?: { cronUid: string } }>(`pods/${keyOf(pod)}`)?.value.job
  const cronJob = job && view.list(cronjobs, namespace).find((one) => uidOf(one) === job.cronUid)
  const reasons = guardReasons(pod, storageIn(view, pod, staysHere), cronJob as CronJob | undefined)
  const identity = { uid: uidOf(pod), name: keyOf(pod), freezer }
  if (externalVolumesOf(pod, view).length === 0) return reasons && { ...identity, ...reasons }
  return { ...identity, isOrdinal: false, volumes: [], ...reasons, hasExternalVolumes: true }
}
