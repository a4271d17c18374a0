import type { KubernetesObject } from '../../../api/object/object.ts'

/** Of an Ingress or a Service: `true`, or which names and ports. */
export const publishAnnotation = 'skein.local/publish'
/** The nodes at which connections end; default: those that run its pods. */
export const nodesAnnotation = 'skein.local/publish-nodes'
/** Written by Skein: where it is reached, or why not. An Ingress has no place for that in its status. */
export const statusAnnotation = 'skein.local/publish-status'
/** Of a Node that is an entrance: `host:port` inside the cluster, where the others offer what they publish. */
export const entranceAnnotation = 'skein.local/entrance'

/** How a status begins when all is well. */
export const reachedPrefix = 'reached: '

/** It is to be published, or still says that it is. */
export const isOfPublishing = (object: KubernetesObject | undefined): boolean =>
  [publishAnnotation, statusAnnotation, entranceAnnotation].some(
    (name) => object?.metadata?.annotations?.[name] !== undefined,
  )
