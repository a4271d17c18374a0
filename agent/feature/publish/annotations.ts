import type { KubernetesObject } from '../../../api/object/object.ts'

/** Of an Ingress or a Service: `true`, or which names and ports. */
export const publishAnnotation = 'skein.local/publish'
/** The nodes at which connections end; default: those that run its pods. */
export const nodesAnnotation = 'skein.local/publish-nodes'
/** Written by Skein: where it is reached, or why not. An Ingress has no place for that in its status. */
export const statusAnnotation = 'skein.local/publish-status'
/** Of a Node that is an entrance: `host:port` inside the cluster, where the others offer what they publish. */
export const entranceAnnotation = 'skein.local/entrance'

/** What `statusAnnotation` holds. */
export interface PublishStatus {
  isReached: boolean
  /** Where the object is reached, or why it is not. Empty if it is not to be published. */
  detail: string
}

/** Stored format, which nodes of all releases write and read: do not reword it. */
const reachedPrefix = 'reached: '

export const encodeStatus = ({ isReached, detail }: PublishStatus): string =>
  isReached ? reachedPrefix + detail : detail

export function decodeStatus(stored: string): PublishStatus {
  const isReached = stored.startsWith(reachedPrefix)
  return { isReached, detail: isReached ? stored.slice(reachedPrefix.length) : stored }
}

export const notReached = (detail: string): PublishStatus => ({ isReached: false, detail })

/** It is to be published, or still says that it is. */
export const isOfPublishing = (object: KubernetesObject | undefined): boolean =>
  [publishAnnotation, statusAnnotation, entranceAnnotation].some(
    (name) => object?.metadata?.annotations?.[name] !== undefined,
  )
