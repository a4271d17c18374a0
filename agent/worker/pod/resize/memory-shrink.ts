import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ContainerSize } from '../../model/pod-size.ts'
import { podCpuAndMemory, wholeUnits } from '../../model/resources.ts'
import type { WorkerContext } from '../context/worker-context.ts'
import type { ContainerResize } from '../plan/resize.ts'

const memoryLimitOf = ({ own, whole }: ContainerSize): number =>
  wholeUnits(own.limits?.memory ?? whole?.limits?.memory) || Number.POSITIVE_INFINITY

/**
 * Why memory limits cannot be lowered now: usage is above the new limit, so the kernel would kill processes. Undefined
 * if they can. Upstream: validateMemoryResizeAction.
 */
export async function memoryShrinkError(
  { cgroups, connection }: WorkerContext,
  pod: Pod,
  before: Pod,
  containers: readonly ContainerResize[],
): Promise<string | undefined> {
  const faults: string[] = []
  const [limit, had] = [pod, before].map((one) => podCpuAndMemory(one).memoryLimitBytes ?? Number.POSITIVE_INFINITY)
  const used = limit! < had! ? cgroups.memoryUsageOf(pod) : undefined
  if (used !== undefined && used >= limit!) {
    faults.push(`attempting to set pod memory limit (${limit}) below current usage (${used})`)
  }
  for (const { id, container, given, wanted } of containers) {
    const own = memoryLimitOf(wanted)
    if (own >= memoryLimitOf(given)) continue
    const { stats } = await connection.runtime.containerStats({ containerId: id }, { timeoutMs: 15_000 })
    const bytes = stats?.memory?.usageBytes?.value
    if (bytes === undefined) faults.push(`missing container "${container.name}" memory usage`)
    else if (bytes >= BigInt(own)) {
      faults.push(
        `attempting to set container "${container.name}" memory limit (${own}) below current usage (${bytes})`,
      )
    }
  }
  return faults.length > 1 ? `[${faults.join(', ')}]` : faults[0]
}
