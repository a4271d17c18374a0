/** Which pods leave a server that shuts down. Pure. */

import { staysOn } from '../../../api/object/capabilities.ts'
import type { StoredObjects } from '../../../api/object/object-check.ts'
import { isAutonomous, siteOf } from '../../../api/object/site.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../api/object/volume-kind.ts'
import {
  deployments,
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  replicasets,
} from '../../../api/schema/generated/resources.ts'
import type { Deployment } from '../../../api/schema/generated/types/apps-v1.ts'
import type {
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, isDeleting, nameOf, namespaceOf } from '../../control/object/meta.ts'
import { isReady } from '../../control/object/pod.ts'
import { claimNamesOf } from '../../control/object/pod-pvcs.ts'
import { volumeHandleOf, volumeSupportOf } from '../../control/object/replicated-volume.ts'
import { isOnNode } from '../../control/object/volume-match.ts'
import { mayPull, placePod, schedulerCache, unlistedImages } from '../../feature/data/volumes/index.ts'
import type { Move } from '../../worker/shutdown/leave.ts'

/** An operator may not replace a deleted pod, or may take its deletion for a failure. */
const replacingKinds = ['ReplicaSet', 'ReplicationController', 'StatefulSet']

/** @param isCutOff the site then replaces only the pods of Deployments in autonomous namespaces */
export function planMoves(view: StoredObjects, self: string, own: readonly Pod[], isCutOff = false): Move[] {
  const all = view.list(nodes) as Node[]
  const site = siteOf(all.find((node) => nameOf(node) === self))
  const neighbours = all.filter((node) => nameOf(node) !== self && siteOf(node) === site && staysOn(node))
  if (neighbours.length === 0) return []
  const cluster = schedulerCache({
    nodes: all,
    pods: (view.list(pods) as Pod[]).filter(({ spec }) => spec?.nodeName !== self),
    namespaces: { get: (name) => view.get(namespaces, '', name)?.object as Namespace | undefined },
  })
  return own.flatMap((pod) => {
    if (isDeleting(pod) || !replacingKinds.includes(controllerOf(pod)?.kind ?? '')) return []
    const deployment = deploymentOf(view, pod)
    if (isCutOff && !(deployment && isAutonomous(view.get(namespaces, '', namespaceOf(pod))?.object))) return []
    // A failover gives up the emptyDir volumes of a Deployment's pod too. Other pods find theirs again after the boot.
    if (pod.spec!.volumes?.some(({ hostPath, emptyDir }) => hostPath || (emptyDir && !deployment))) return []
    const bound = claimNamesOf(pod).map((name) => persistentVolumeOf(view, namespaceOf(pod), name))
    const volumes = bound.filter((one) => !isShared(view, one))
    const mountsAll = (node: Node): boolean => volumes.length === bound.length || volumeSupportOf(node).shares === true
    const reaches = (node: Node): boolean =>
      mountsAll(node) && volumes.every((one) => one && !volumeHandleOf(one) && isOnNode(one, node))
    const candidates = neighbours.filter(
      (node) => reaches(node) && (mayPull(pod) || unlistedImages(pod, node).length === 0),
    )
    if (candidates.length === 0 || 'code' in placePod(pod, candidates, cluster)) return []
    return { pod, mayOverlap: volumes.length === 0 && deployment?.spec?.strategy?.type === 'RollingUpdate' }
  })
}

export function isReplaced(view: StoredObjects, pod: Pod): boolean {
  return (view.list(pods) as Pod[]).some((other) => {
    if (controllerOf(other)?.uid !== controllerOf(pod)?.uid || isDeleting(other) || !isReady(other)) return false
    return staysOn((view.get(nodes, '', other.spec!.nodeName!)?.object ?? {}) as Node)
  })
}

function isShared(view: StoredObjects, bound: PersistentVolume | undefined): boolean {
  const name = volumeHandleOf(bound)
  return Boolean(name && (view.get(replicatedVolumes, '', name)?.object as ReplicatedVolume | undefined)?.spec.share)
}

function deploymentOf(view: StoredObjects, pod: Pod): Deployment | undefined {
  const owner = controllerOf(pod)
  const replicaSet = owner?.kind === 'ReplicaSet' && view.get(replicasets, namespaceOf(pod), owner.name)?.object
  const name = (replicaSet && controllerOf(replicaSet)?.name) || ''
  return view.get(deployments, namespaceOf(pod), name)?.object as Deployment | undefined
}

function persistentVolumeOf(view: StoredObjects, namespace: string, name: string): PersistentVolume | undefined {
  const claim = view.get(persistentvolumeclaims, namespace, name)?.object as PersistentVolumeClaim | undefined
  return view.get(persistentvolumes, '', claim?.spec?.volumeName ?? '')?.object as PersistentVolume | undefined
}
