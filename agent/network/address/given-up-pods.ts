import type { Node } from '../../../api/schema/generated/types/core-v1.ts'

/** On an unreachable or fenced Node: `GivenUpPods` as JSON. Every node resets the connections of these pods. */
export const givenUpPodsAnnotation = 'skein.local/given-up-pods'

/** The annotation names the outage that it belongs to, because an earlier release may have left it behind. */
export interface GivenUpPods {
  /** `unreachableSince` of the Node. */
  unreachableSince?: string | undefined
  /** When the node was fenced, in milliseconds since the epoch. */
  fencedAtMs?: number | undefined
  addresses: string[]
  /** The TCP ports of hostNetwork pods, and hostPorts. */
  hostPorts: number[]
}

/** When the Ready condition became Unknown. Undefined while the node reports its status. */
export function unreachableSince({ status }: Node): string | undefined {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  return ready?.status === 'Unknown' ? ready.lastTransitionTime : undefined
}

/** Undefined if the annotation is absent or malformed. */
export function givenUpPodsOf({ metadata }: Node): GivenUpPods | undefined {
  const text = metadata?.annotations?.[givenUpPodsAnnotation]
  if (text === undefined) return undefined
  try {
    const pods: GivenUpPods = JSON.parse(text)
    const isValid = pods.addresses.every((one) => typeof one === 'string') && pods.hostPorts.every(Number.isInteger)
    return isValid ? pods : undefined
  } catch {
    // Somebody has edited it. The controller writes it again.
    return undefined
  }
}
