import { type Filter, unresolvable } from './filter.ts'

/** Filters nodes by the devices of a pod's ResourceClaims. As in Kubernetes, no pod is preempted for such devices. */
export const dynamicResources: Filter = {
  name: 'DynamicResources',
  prepare(pod, snapshot) {
    const needs = snapshot.deviceNeeds?.(pod)
    if (!needs) return undefined
    if (needs.refusal !== undefined) return { reason: needs.refusal }
    return (node) => {
      const choice = needs.on(node)
      if (typeof choice !== 'string') return undefined
      return { ...unresolvable(choice), isFatal: needs.isFatalOn(node) }
    }
  },
}
