import type { Container, ContainerStatus, Pod } from '../generated/types/core-v1.ts'
import { type Amounts, addTo, amountsOf, largest, raiseTo, type Sum } from './amounts.ts'

/** What may be said of a pod as a whole. */
function isOfPods(name: string): boolean {
  return name === 'cpu' || name === 'memory' || name.startsWith('hugepages-')
}

/** The pod as a whole says what it needs: its containers need not. */
export function hasPodLevelResources({ spec }: Pod): boolean {
  const { requests, limits } = spec?.resources ?? {}
  return Object.keys({ ...requests, ...limits }).some(isOfPods)
}

/**
 * What a pod asks for: the larger of what its containers need together and what any init container needs beside the
 * sidecars started before it; what the pod as a whole says stands in place of that; the overhead comes on top. While a
 * container is resized, the larger of what it has and what it is to have.
 * `withOverhead` false: the containers alone, as limit ranges judge them. Source: k8s.io/component-helpers/resource/helpers.go, PodRequests.
 */
export function podRequests(pod: Pod, withOverhead = true): Amounts {
  const isInfeasible = isResizeInfeasible(pod)
  const sum = together(pod, ({ resources }, status) => {
    const wanted = amountsOf(resources?.requests)
    if (!status?.resources) return wanted
    const given = [amountsOf(status.resources.requests), amountsOf(status.allocatedResources)]
    return isInfeasible ? largest(...given) : largest(wanted, ...given)
  })
  for (const [name, amount] of amountsOf(pod.spec?.resources?.requests)) if (isOfPods(name)) sum.set(name, amount)
  if (withOverhead) addTo(sum, amountsOf(pod.spec?.overhead))
  return sum
}

/** The same of its limits; what has none gets none by the overhead. Source: PodLimits. */
export function podLimits(pod: Pod, withOverhead = true): Amounts {
  const isInfeasible = isResizeInfeasible(pod)
  const sum = together(pod, ({ resources }, status) => {
    const wanted = amountsOf(resources?.limits)
    if (!status?.resources) return wanted
    const given = amountsOf(status.resources.limits)
    return isInfeasible ? given : largest(wanted, given)
  })
  for (const [name, amount] of amountsOf(pod.spec?.resources?.limits)) if (isOfPods(name)) sum.set(name, amount)
  if (!withOverhead) return sum
  const overhead = [...amountsOf(pod.spec?.overhead)].filter(([name]) => (sum.get(name)?.nanos ?? 0n) !== 0n)
  addTo(sum, new Map(overhead))
  return sum
}

function isResizeInfeasible({ status }: Pod): boolean {
  return status?.conditions?.find(({ type }) => type === 'PodResizePending')?.reason === 'Infeasible'
}

function together(
  { spec, status }: Pod,
  amountsIn: (container: Container, status: ContainerStatus | undefined) => Amounts,
): Sum {
  const running: Sum = new Map()
  for (const container of spec?.containers ?? []) {
    addTo(running, amountsIn(container, statusIn(status?.containerStatuses, container)))
  }
  const sidecars: Sum = new Map()
  const starting: Sum = new Map()
  for (const container of spec?.initContainers ?? []) {
    if (container.restartPolicy === 'Always') {
      const own = amountsIn(container, statusIn(status?.initContainerStatuses, container))
      addTo(running, own)
      addTo(sidecars, own)
      raiseTo(starting, sidecars)
      continue
    }
    const beside: Sum = new Map(amountsIn(container, undefined))
    addTo(beside, sidecars)
    raiseTo(starting, beside)
  }
  raiseTo(running, starting)
  return running
}

function statusIn(all: ContainerStatus[] | undefined, { name }: Container): ContainerStatus | undefined {
  return all?.find((status) => status.name === name)
}
