import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { podRequests } from '../../../api/schema/quota/pod-resources.ts'
import { isCritical } from '../model/critical-pod.ts'
import type { StarvedResource } from '../model/eviction-thresholds.ts'
import { wholeUnits } from '../model/resources.ts'

/** A pod's usage of the starved resource, in bytes or as a count. */
export interface PodResourceUsage {
  pod: Pod
  total: number
  /** By container, where it is known. */
  containers: ReadonlyMap<string, number>
}

function requested({ spec }: Pod, resource: StarvedResource): number {
  return Number((podRequests({ spec }, false).get(resource)?.nanos ?? 0n) / 1_000_000_000n)
}

/**
 * Sorts pods for eviction: first those that exceed their requests, then by priority, then by the size of the excess.
 * Critical and unmeasured pods are omitted. Upstream: rankMemoryPressure and related functions.
 */
export function rankForEviction(uses: readonly PodResourceUsage[], resource: StarvedResource): PodResourceUsage[] {
  return uses
    .filter(({ pod }) => !isCritical(pod))
    .map((use) => {
      const excess = use.total - requested(use.pod, resource)
      // Nobody asks for pids.
      const isOver = resource !== 'pids' && excess > 0
      return { use, rank: [isOver ? 0 : 1, use.pod.spec?.priority ?? 0, -excess] }
    })
    .sort((a, b) => a.rank.map((value, i) => value - b.rank[i]!).find((difference) => difference !== 0) ?? 0)
    .map(({ use }) => use)
}

/**
 * The pods whose eviction helps against a shortage of disk space or inodes: those that hold a real part of what is lacking, if
 * together they hold all of it, and those that keep filling the disk.
 * @param before each pod's usage at the last check, by UID
 */
export function worthEvicting(
  uses: readonly PodResourceUsage[],
  before: ReadonlyMap<string, number>,
  { least, available }: { least: number; available: number },
): PodResourceUsage[] {
  const lacking = least - available
  const evictable = uses.filter(({ pod }) => !isCritical(pod))
  const canEnd = evictable.reduce((sum, { total }) => sum + total, 0) >= lacking
  // Growing volumes pass the threshold slowly, so that at first even a pod's logs would make up for what is lacking.
  const leastOf = ({ spec }: Pod): number =>
    spec!.volumes?.some((one) => one.persistentVolumeClaim) ? least / 2 : Math.min(least / 10, 100 * 2 ** 20)
  return evictable.filter(
    ({ pod, total }) =>
      (canEnd && total * evictable.length >= lacking && total >= leastOf(pod)) ||
      total - (before.get(pod.metadata!.uid!) ?? total) >= least / 100,
  )
}

/** The message in an evicted pod's status. Upstream: evictionMessage. */
export function evictionMessage(
  resource: StarvedResource,
  { pod, containers }: PodResourceUsage,
  least: number,
  available: number,
): string {
  const isBytes = resource === 'memory' || resource === 'ephemeral-storage'
  const text = (amount: number) => (isBytes ? `${Math.ceil(amount / 1024)}Ki` : String(Math.ceil(amount)))
  const { initContainers = [], containers: main } = pod.spec!
  const over = [...main, ...initContainers].flatMap(({ name, resources }) => {
    const request = resources?.requests?.[resource] ?? '0'
    const used = containers.get(name)
    if (used === undefined || used <= (wholeUnits(request) ?? 0)) return []
    return [`Container ${name} was using ${text(used)}, request is ${request}, has larger consumption of ${resource}. `]
  })
  const amounts = `Threshold quantity: ${text(least)}, available: ${text(available)}. `
  return `The node was low on resource: ${resource}. ${amounts}${over.join('')}`
}
