import type { Container, Pod, ResourceRequirements } from '../../../api/schema/generated/types/core-v1.ts'
import { parseQuantity } from '../../../api/schema/quantity.ts'

const nanosPerMilli = 1_000_000n
const nanosPerUnit = 1_000_000_000n

/** Thousandths of a CPU, rounded up; undefined when not set. */
export function milliCpu(text: string | undefined): number | undefined {
  const quantity = text === undefined ? undefined : parseQuantity(text)
  return quantity && Number((quantity.nanos + nanosPerMilli - 1n) / nanosPerMilli)
}

/** Whole units (bytes), rounded up; undefined when not set. */
export function wholeUnits(text: string | undefined): number | undefined {
  const quantity = text === undefined ? undefined : parseQuantity(text)
  return quantity && Number((quantity.nanos + nanosPerUnit - 1n) / nanosPerUnit)
}

export const minShares = 2
const minQuotaMicros = 1000
export const periodMicros = 100_000

export interface CpuAndMemory {
  cpuShares: number
  /** Absent: no limit. */
  cpuQuotaMicros?: number
  cpuPeriodMicros: number
  memoryLimitBytes?: number
}

/** Upstream: MilliCPUToShares, MilliCPUToQuota. A limit without a request counts as request too. */
export function cpuAndMemory({ requests = {}, limits = {} }: ResourceRequirements): CpuAndMemory {
  const request = milliCpu(requests.cpu ?? limits.cpu) ?? 0
  const limit = milliCpu(limits.cpu)
  const memory = wholeUnits(limits.memory)
  return {
    cpuShares: sharesOf(request),
    cpuPeriodMicros: periodMicros,
    cpuQuotaMicros: limit ? Math.max(minQuotaMicros, Math.floor((limit * periodMicros) / 1000)) : undefined,
    memoryLimitBytes: memory ? memory : undefined,
  }
}

export function sharesOf(milli: number): number {
  return milli === 0 ? minShares : Math.min(262144, Math.max(minShares, Math.floor((milli * 1024) / 1000)))
}

/** cgroup v2's weight for v1's shares, as the kubelet converts it for a pod. */
export function cpuWeight(shares: number): number {
  return Math.floor(1 + ((shares - 2) * 9999) / 262142)
}

/**
 * The settings of a pod's cgroup: the pod-level resources, or else the containers' total. A container total is a limit
 * only if every container has a limit. Init containers run before the others, and sidecars alongside them. Upstream:
 * ResourceConfigForPod.
 */
export function podCpuAndMemory(pod: Pod): CpuAndMemory {
  const spec = pod.spec!
  const inits = spec.initContainers ?? []
  const sum = (pick: (resources: ResourceRequirements) => number | undefined): number | undefined => {
    const of = (container: Container) => pick(container.resources ?? {})
    const steady = [...spec.containers, ...inits.filter(({ restartPolicy }) => restartPolicy === 'Always')]
    const values = steady.map(of)
    const peaks = inits.filter(({ restartPolicy }) => restartPolicy !== 'Always').map(of)
    if ([...values, ...peaks].some((value) => value === undefined)) return undefined
    const total = (values as number[]).reduce((a, b) => a + b, 0)
    return Math.max(total, ...(peaks as number[]))
  }
  const cpuRequestOf = ({ requests = {}, limits = {} }: ResourceRequirements) => milliCpu(requests.cpu ?? limits.cpu)
  const cpuLimitOf = ({ limits }: ResourceRequirements) => milliCpu(limits?.cpu) || undefined
  const memoryLimitOf = ({ limits }: ResourceRequirements) => wholeUnits(limits?.memory) || undefined
  const whole = spec.resources ?? {}
  // The RuntimeClass overhead.
  const beside = { cpu: milliCpu(spec.overhead?.cpu) ?? 0, memory: wholeUnits(spec.overhead?.memory) ?? 0 }
  const more = (limit: number | undefined, overhead: number) => (limit === undefined ? undefined : limit + overhead)
  const request = (cpuRequestOf(whole) ?? sum((resources) => cpuRequestOf(resources) ?? 0) ?? 0) + beside.cpu
  const cpuLimit = more(cpuLimitOf(whole) ?? sum(cpuLimitOf), beside.cpu)
  const memoryLimit = more(memoryLimitOf(whole) ?? sum(memoryLimitOf), beside.memory)
  return {
    cpuShares: sharesOf(request),
    cpuPeriodMicros: periodMicros,
    cpuQuotaMicros: cpuLimit && Math.max(minQuotaMicros, Math.floor((cpuLimit * periodMicros) / 1000)),
    memoryLimitBytes: memoryLimit,
  }
}

/** The maximum of each setting; no limit counts as the largest. */
export function maxResources(a: CpuAndMemory, b: CpuAndMemory): CpuAndMemory {
  const larger = (one: number | undefined, other: number | undefined) => one && other && Math.max(one, other)
  return {
    cpuShares: Math.max(a.cpuShares, b.cpuShares),
    cpuPeriodMicros: a.cpuPeriodMicros,
    cpuQuotaMicros: larger(a.cpuQuotaMicros, b.cpuQuotaMicros),
    memoryLimitBytes: larger(a.memoryLimitBytes, b.memoryLimitBytes),
  }
}

const guaranteedOomScore = -997
const bestEffortOomScore = 1000

/**
 * A container's oom_score_adj: how likely the kernel kills it when memory runs out. Upstream:
 * GetContainerOOMScoreAdjust.
 */
export function oomScoreAdjust(pod: Pod, container: Container, capacityBytes: number): number {
  const priority = pod.spec?.priority ?? 0
  if (priority >= 2_000_000_000 || pod.status?.qosClass === 'Guaranteed') return guaranteedOomScore
  if (pod.status?.qosClass === 'BestEffort') return bestEffortOomScore
  const { requests = {}, limits = {} } = container.resources ?? {}
  const request = wholeUnits(requests.memory ?? limits.memory) ?? 0
  const score = 1000 - Math.floor((1000 * request) / capacityBytes)
  return Math.min(bestEffortOomScore - 1, Math.max(1000 + guaranteedOomScore, score))
}
