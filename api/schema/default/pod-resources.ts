import type { PodSpec } from '../generated/types/core-v1.ts'
import { compareQuantities } from '../quantity.ts'
import { containerAmounts } from './pod.ts'

const isHugePages = (name: string) => name.startsWith('hugepages-')

export const isPodLevelResource = (name: string): boolean => name === 'cpu' || name === 'memory' || isHugePages(name)

/**
 * Of a pod that names resources for itself as a whole, what it leaves out follows from its containers'. This comes after admission,
 * which may add containers. Upstream: DefaultPodLevelResources of pkg/api/pod.
 */
export function completePodResources(spec: PodSpec): void {
  const [requests, limits] = [{ ...spec.resources?.requests }, { ...spec.resources?.limits }]
  if (Object.keys({ ...requests, ...limits }).length === 0) return
  const together = containerAmounts(spec, 'limits')
  for (const [name, total] of Object.entries(together)) {
    if (isHugePages(name) && requests[name] === undefined) limits[name] ??= total
  }
  for (const [name, total] of Object.entries(containerAmounts(spec, 'requests'))) {
    if (isPodLevelResource(name) && !isHugePages(name)) requests[name] ??= total
  }
  for (const [name, limit] of Object.entries(limits)) if (isPodLevelResource(name)) requests[name] ??= limit
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? []), ...(spec.ephemeralContainers ?? [])]
  for (const [name, request] of Object.entries(requests)) {
    const total = together[name]
    const isLimited = containers.every(({ resources }) => resources?.limits?.[name] !== undefined)
    if (!isPodLevelResource(name) || total === undefined || !isLimited) continue
    limits[name] ??= compareQuantities(request, total) > 0 ? request : total
  }
  const named = Object.entries({ limits, requests }).filter(([, amounts]) => Object.keys(amounts).length > 0)
  spec.resources = { ...spec.resources, ...Object.fromEntries(named) }
}
