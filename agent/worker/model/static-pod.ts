import type { Node, Pod } from '../../../api/schema/generated/types/core-v1.ts'

const prefix = 'kubernetes.io/config.'
export const hashAnnotation = `${prefix}hash`
const mirrorAnnotation = `${prefix}mirror`

/**
 * Whether a pod comes from a manifest on this node. Decided by the UID's format, which the API never generates;
 * annotations could be forged.
 */
export const isStatic = ({ metadata }: Pod): boolean => isStaticUid(metadata?.uid ?? '')

export const isStaticUid = (uid: string): boolean => /^[0-9a-f]{32}$/.test(uid)

/** Whether a pod is a mirror pod: the API object that represents a static pod. Nothing runs for it. */
export const isMirror = ({ metadata }: Pod): boolean => metadata?.annotations?.[mirrorAnnotation] !== undefined

/** Whether `mirror` represents exactly this static pod and is not being deleted. */
export function isMirrorOf(mirror: Pod, pod: Pod): boolean {
  const { annotations, deletionTimestamp } = mirror.metadata!
  return deletionTimestamp === undefined && annotations?.[mirrorAnnotation] === hashOf(pod)
}

const hashOf = ({ metadata }: Pod): string => metadata!.annotations![hashAnnotation]!

/** Builds the mirror pod to create in the API. Upstream: CreateMirrorPod. */
export function mirrorOf({ apiVersion, kind, metadata, spec }: Pod, node: Node): Pod {
  const { name, namespace, labels, annotations } = metadata!
  const owner = {
    apiVersion: 'v1',
    kind: 'Node',
    name: node.metadata!.name!,
    uid: node.metadata!.uid!,
    controller: true,
  }
  return {
    apiVersion,
    kind,
    metadata: {
      name,
      namespace,
      labels,
      ownerReferences: [owner],
      annotations: { ...annotations, [mirrorAnnotation]: annotations![hashAnnotation]! },
    },
    spec,
  }
}

/** Whether an annotation is one of `kubernetes.io/config.*`, which only nodes set. */
export const isConfigAnnotation = (annotation: string): boolean => annotation.startsWith(prefix)

export const servedVolumeAnnotation = 'skein.local/served-volume'

/** The shared volume whose file server the pod is. No pod of the API can be one. */
export const servedVolumeOf = (pod: Pod): string | undefined =>
  isStatic(pod) ? pod.metadata!.annotations?.[servedVolumeAnnotation] : undefined
