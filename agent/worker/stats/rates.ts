/** Rates of use from two looks at the counters. Pure. */
import type { PodUsage, Usage, UsageReport, Window } from '../../../api/server/pod/pod-streams.ts'

/** Counter values at one moment; `atMs` is monotonic. */
export interface CounterSample {
  atMs: number
  /** Since its start. */
  cpuNanos: number
  memoryBytes: number
}

export interface ContainerSample extends CounterSample {
  id: string
  name: string
  /** Since it began, by the machine's clock, which may be wrong. */
  ageMs: number
}

/** The counters of the node and its containers at one moment. */
export interface NodeSample {
  atMs: number
  /** Cluster time of `atMs`. */
  nowMs: number
  node?: CounterSample
  /** By uid: the containers that run, and were all counted. */
  pods: ReadonlyMap<string, readonly ContainerSample[]>
}

/** Of less time a rate says little. Upstream: metrics-server tells of containers once they run for 10 s. */
const shortestMs = 4000

/** The usage between two samples. Entries without an earlier sample are omitted, because their rate is unknown. */
export function usageBetween(before: NodeSample, last: NodeSample): Omit<UsageReport, 'nextMs'> {
  const endOf = (counted: CounterSample) => Math.round(last.nowMs + counted.atMs - last.atMs)
  const node = last.node && before.node && usage(before.node, last.node)
  const known = new Map([...before.pods.values()].flat().map((container) => [container.id, container]))
  const pods: PodUsage[] = []
  for (const [uid, containers] of last.pods) {
    const used = containers.flatMap((container) => {
      const found = usage(known.get(container.id) ?? startOf(container, before), container)
      return found ? [{ ...found, name: container.name, endMs: endOf(container) }] : []
    })
    // Half a pod would look like a whole one that is idle.
    if (used.length < containers.length || used.length === 0) continue
    const { endMs, windowMs } = used.reduce((first, one) => (one.endMs < first.endMs ? one : first))
    const shown = used.map(({ name, nanoCores, memoryBytes }) => ({ name, nanoCores, memoryBytes }))
    pods.push({ uid, endMs, windowMs, containers: shown })
  }
  return { ...(node && { node: { ...node, endMs: endOf(last.node!) } }), pods }
}

/** It had used nothing when it began, which was after the look before. */
function startOf(container: ContainerSample, before: NodeSample): CounterSample | undefined {
  const { atMs, ageMs } = container
  return ageMs > 0 && ageMs <= atMs - before.atMs ? { atMs: atMs - ageMs, cpuNanos: 0, memoryBytes: 0 } : undefined
}

/** Undefined when the time is too short, or the counter began anew. */
function usage(before: CounterSample | undefined, last: CounterSample): (Usage & Pick<Window, 'windowMs'>) | undefined {
  if (!before || last.cpuNanos < before.cpuNanos) return undefined
  const windowMs = last.atMs - before.atMs
  if (windowMs < shortestMs) return undefined
  const nanoCores = Math.round((last.cpuNanos - before.cpuNanos) / (windowMs / 1000))
  return { nanoCores, memoryBytes: last.memoryBytes, windowMs: Math.round(windowMs) }
}
