import type { Container, Pod, ResourceRequirements } from '../../../api/schema/generated/types/core-v1.ts'
import { milliCpu, wholeUnits } from './resources.ts'

/** The resources applied to a container, at creation or by a later resize. */
export interface ContainerSize {
  own: ResourceRequirements
  /** The pod-level resources, whose limits apply to containers without their own. */
  whole?: ResourceRequirements
}

/** A pod's allocated resources: those in its spec, or the previous ones while a resize does not fit. */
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

/** The pod with `size` in its spec; the same object if nothing differs. */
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

/** Which of CPU and memory differ in value. */
function differences(a: ResourceRequirements = {}, b: ResourceRequirements = {}): Resource[] {
  return resources.filter((name) =>
    (['requests', 'limits'] as const).some((kind) => amount(name, a[kind]?.[name]) !== amount(name, b[kind]?.[name])),
  )
}

/** The resources that change for a container. `isWhole` means that only the pod's cgroup changes. */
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
