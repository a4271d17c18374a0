import type { Container, Pod, ResourceRequirements } from '../../../api/schema/generated/types/core-v1.ts'
import { milliCpu, wholeUnits } from './resources.ts'

/** What a container was made with, or has been given since. */
export interface ContainerSize {
  own: ResourceRequirements
  /** Of its pod as a whole: these limits hold for containers that have none. */
  whole?: ResourceRequirements
}

/** What a pod may have on this node: what its object says, or said before a resize for which there is no room. */
export interface PodSize {
  whole?: ResourceRequirements
  /** By container name. */
  containers: Record<string, ResourceRequirements>
}

export type Resource = 'cpu' | 'memory'
const resources = ['cpu', 'memory'] as const

const sized = ({ spec }: Pod): Container[] => [...(spec!.initContainers ?? []), ...spec!.containers]

export function sizeOf(pod: Pod): PodSize {
  const containers = sized(pod).map(({ name, resources: own = {} }) => [name, own])
  return { whole: pod.spec!.resources, containers: Object.fromEntries(containers) }
}

export const containerSizeOf = ({ spec }: Pod, { resources: own = {} }: Container): ContainerSize => {
  return { own, ...(spec!.resources && { whole: spec!.resources }) }
}

/** The pod as it would say this size itself; the same object where it does. */
export function withSize(pod: Pod, size: PodSize): Pod {
  if (isSameSize(sizeOf(pod), size)) return pod
  const of = (containers: Container[]) =>
    containers.map((container) => ({ ...container, resources: size.containers[container.name] ?? container.resources }))
  const { initContainers, containers } = pod.spec!
  const spec = { ...pod.spec!, containers: of(containers), resources: size.whole }
  if (initContainers) spec.initContainers = of(initContainers)
  return { ...pod, spec }
}

export function isSameSize(a: PodSize, b: PodSize): boolean {
  if (differences(a.whole, b.whole).length > 0) return false
  return Object.entries(a.containers).every(([name, own]) => differences(own, b.containers[name]).length === 0)
}

function amount(resource: Resource, text: string | undefined): number {
  return (resource === 'cpu' ? milliCpu(text) : wholeUnits(text)) ?? 0
}

/** Which of the two are not the same, by value. */
function differences(a: ResourceRequirements = {}, b: ResourceRequirements = {}): Resource[] {
  return resources.filter((name) =>
    (['requests', 'limits'] as const).some((kind) => amount(name, a[kind]?.[name]) !== amount(name, b[kind]?.[name])),
  )
}

/** What a container feels of a change; `isWhole`: only its pod's own cgroup does. */
export function changesOf(given: ContainerSize, wanted: ContainerSize): { felt: Resource[]; isWhole: boolean } {
  const effective = ({ own, whole }: ContainerSize) => ({
    requests: own.requests,
    limits: { ...whole?.limits, ...own.limits },
  })
  return {
    felt: differences(effective(given), effective(wanted)),
    isWhole: differences(given.whole, wanted.whole).length > 0,
  }
}
