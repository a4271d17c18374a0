import { isForManyNodes } from '../../../api/object/volume-kind.ts'
import { nodes, persistentvolumeclaims, persistentvolumes, pods } from '../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import { keyOf, nameOf, namespaceOf, uidOf, withMetadata } from '../object/meta.ts'
import { modeOfClass } from '../object/replicated-volume.ts'
import { boundByControllerAnnotation, classOf, isOnNode, selectedNodeAnnotation } from '../object/volume-match.ts'
import type { VolumeChoice } from './filter/volume.ts'
import { storageView } from './storage-view.ts'

/** How long a pod waits for its volumes. Source: pkg/scheduler/apis/config, BindTimeoutSeconds. */
const timeoutMs = 600_000

/**
 * Reserves the chosen PVs, requests provisioning of the others on the node, and waits until all PVCs are bound.
 * Returns false if the pod must be scheduled again: all pods of a new PVC wait on one node, which a shared volume does not need.
 * Source: k8s.io/kubernetes/pkg/scheduler/framework/plugins/volumebinding/binder.go, BindPodVolumes.
 */
export async function bindVolumes(
  { client, informers }: ControlContext,
  pod: Pod,
  choice: VolumeChoice,
  nodeName: string,
  signal: AbortSignal,
): Promise<boolean> {
  /** The revision by which each provisioner was asked. */
  const asked = new Map<PersistentVolumeClaim, number>()
  for (const [claim, volume] of choice) {
    if (volume === null) {
      const annotations = { ...claim.metadata?.annotations, [selectedNodeAnnotation]: nodeName }
      const { metadata } = await client.resource(persistentvolumeclaims).update(withMetadata(claim, { annotations }))
      asked.set(claim, Number(metadata!.resourceVersion))
      continue
    }
    if (volume.spec?.claimRef?.uid === uidOf(claim)) continue
    const annotations = { ...volume.metadata?.annotations, [boundByControllerAnnotation]: 'yes' }
    const claimRef = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      name: nameOf(claim),
      namespace: namespaceOf(claim),
      uid: uidOf(claim),
      resourceVersion: claim.metadata?.resourceVersion,
    }
    const bound = withMetadata({ ...volume, spec: { ...volume.spec, claimRef } }, { annotations })
    await client.resource(persistentvolumes).update(bound)
  }
  const claims = informers.of(persistentvolumeclaims)
  const isBound = (claim: PersistentVolumeClaim) => {
    const { metadata, spec, status } = claims.get(keyOf(claim)) ?? {}
    const node = informers.of(nodes).get(nodeName)
    if (!node || metadata?.uid !== uidOf(claim) || informers.of(pods).get(keyOf(pod))?.metadata?.uid !== uidOf(pod)) {
      throw new Error('binding volumes: the pod, its claim or its node does not exist any more')
    }
    const volume = status?.phase === 'Bound' ? informers.of(persistentvolumes).get(spec!.volumeName!) : undefined
    if (volume && isOnNode(volume, node)) return true
    if (volume)
      throw new Error(`binding volumes: pv "${nameOf(volume)}" node affinity doesn't match node "${nodeName}"`)
    // So a provisioner asks for another node.
    const isSeen = Number(metadata.resourceVersion) >= (asked.get(claim) ?? Number.POSITIVE_INFINITY)
    if (!isSeen || metadata.annotations?.[selectedNodeAnnotation] !== undefined) return false
    throw new Error(`binding volumes: provisioning failed for PVC "${nameOf(claim)}"`)
  }
  const all = [...choice.keys()]
  await waitUntil(() => all.filter(isBound).length === all.length, signal, all.map(keyOf).join(', '))
  const storage = storageView(informers)
  return !all.some((claim) => isForManyNodes(claim) && modeOfClass(storage.storageClass(classOf(claim))))
}

const checkMs = 50

async function waitUntil(condition: () => boolean, signal: AbortSignal, what: string): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs
  while (!condition()) {
    if (signal.aborted) throw new Error('the scheduler was stopped')
    if (performance.now() > deadlineMs)
      throw new Error(`timed out waiting for PersistentVolumeClaim ${what} to be bound`)
    await new Promise((resolve) => setTimeout(resolve, checkMs))
  }
}
