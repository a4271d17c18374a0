import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ContainerSize, changesOf, containerSizeOf, sizeOf, withSize } from '../../model/pod-size.ts'
import { type ContainerState, latest, type PodRuntimeState, type PodWorkerState } from '../../model/state.ts'

export interface ContainerResize {
  id: string
  container: Container
  given: ContainerSize
  wanted: ContainerSize
}

/** The changes that bring running containers to the pod's allocated resources. */
export interface ResizeActions {
  /** Containers whose resize policy requires a restart. */
  restart: ContainerState[]
  update: ContainerResize[]
}

/** The resources currently applied to a container; undefined if unknown. */
export function actuatedSize({ resize }: PodWorkerState, container: ContainerState): ContainerSize | undefined {
  return resize.given.get(container.id) ?? container.size
}

/** Upstream: computePodResizeAction. */
export function computeResizeActions(pod: Pod, runtime: PodRuntimeState, memory: PodWorkerState): ResizeActions {
  const need: ResizeActions = { restart: [], update: [] }
  for (const container of [...(pod.spec!.initContainers ?? []), ...pod.spec!.containers]) {
    const state = latest(runtime.containers, container.name)
    const given = state?.state === 'running' ? actuatedSize(memory, state) : undefined
    if (!given) continue
    const wanted = containerSizeOf(pod, container)
    const { felt, isWhole } = changesOf(given, wanted)
    const restarts = felt.some((resource) =>
      container.resizePolicy?.some((policy) => {
        return policy.resourceName === resource && policy.restartPolicy === 'RestartContainer'
      }),
    )
    if (restarts) need.restart.push(state!)
    else if (felt.length > 0 || isWhole) need.update.push({ id: state!.id, container, given, wanted })
  }
  return need
}

export const needsResize = ({ restart, update }: ResizeActions): boolean => restart.length + update.length > 0

/** The pod with the current resources of the containers that are about to be updated. */
export function podBeforeResize(pod: Pod, update: readonly ContainerResize[]): Pod {
  if (update.length === 0) return pod
  const { containers } = sizeOf(pod)
  for (const { container, given } of update) containers[container.name] = given.own
  return withSize(pod, { whole: update[0]!.given.whole, containers })
}
