import type { Node, Pod } from '../../../api/schema/generated/types/core-v1.ts'

const prefix = 'kubernetes.io/config.'
export const hashAnnotation = `${prefix}hash`
const mirrorAnnotation = `${prefix}mirror`

/** From a file of this node. By its uid: the API gives others, and annotations are whoever's made the pod. */
export const isStatic = ({ metadata }: Pod): boolean => isStaticUid(metadata?.uid ?? '')

export const isStaticUid = (uid: string): boolean => /^[0-9a-f]{32}$/.test(uid)

/** An object that shows a static pod in the cluster. Nothing is run for it. */
export const isMirror = ({ metadata }: Pod): boolean => metadata?.annotations?.[mirrorAnnotation] !== undefined

/** A mirror shows this very pod, and is not being deleted. */
export function isMirrorOf(mirror: Pod, pod: Pod): boolean {
  const { annotations, deletionTimestamp } = mirror.metadata!
  return deletionTimestamp === undefined && annotations?.[mirrorAnnotation] === hashOf(pod)
}

const hashOf = ({ metadata }: Pod): string => metadata!.annotations![hashAnnotation]!

/** What the API is to be given. Upstream: CreateMirrorPod. */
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

/** Annotations that only nodes give. */
export const isConfigAnnotation = (annotation: string): boolean => annotation.startsWith(prefix)
