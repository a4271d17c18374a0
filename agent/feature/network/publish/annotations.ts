import type { KubernetesObject } from '../../../../api/object/object.ts'

/** On an Ingress or Service: `true`, or the names and ports to publish. */
export const publishAnnotation = 'skein.local/publish'
/** The nodes at which the tunnels end. By default, those that run the object's pods. */
export const nodesAnnotation = 'skein.local/publish-nodes'
/** Written by Skein: where the object is reachable, or why not. An Ingress's status has no field for that. */
export const statusAnnotation = 'skein.local/publish-status'
/** On a Node that runs a tunnel server: its `host:port` inside the cluster, to which other nodes connect. */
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

/** Whether the object has any annotation of this feature. */
export const isOfPublishing = (object: KubernetesObject | undefined): boolean =>
  [publishAnnotation, statusAnnotation, entranceAnnotation].some(
    (name) => object?.metadata?.annotations?.[name] !== undefined,
  )
