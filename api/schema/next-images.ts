/** The condition through which a controller and a node get an update's images onto the node before its pod is stopped. */

/**
 * On a StatefulSet or Deployment, it is present and `False` while the update waits. The nodes of the old pods then pull
 * the template's images, and answer with a condition of the same type on those pods.
 */
export const nextImagesType = 'NextImagesPulled'

/** The reason of a pod's condition. It names the generation of the workload that the node has answered. */
export const answerReason = (generation: number | undefined): string => `Generation${generation ?? 0}`

export interface NextImagesCondition {
  type: string
  status?: string
  reason?: string
  message?: string
  lastTransitionTime?: string
}

export function nextImagesOf(object: object): NextImagesCondition | undefined {
  const { status } = object as { status?: { conditions?: NextImagesCondition[] } }
  return status?.conditions?.find(({ type }) => type === nextImagesType)
}
