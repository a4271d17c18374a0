import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ContainerSize, changesOf, containerSizeOf, sizeOf, withSize } from '../../model/pod-size.ts'
import { type ContainerState, latest, type PodRuntimeState, type PodWorkerState } from '../../model/state.ts'

export interface ContainerResize {
  id: string
  container: Container
  given: ContainerSize
  wanted: ContainerSize
}

/** What running containers lack of the size that their pod has on this node. */
export interface ResizeActions {
  /** By the container's policy it has to begin anew. */
  restart: ContainerState[]
  update: ContainerResize[]
}

/** What a container has; undefined when it is not known. */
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

export const hasResizeActions = ({ restart, update }: ResizeActions): boolean => restart.length + update.length > 0

/** The pod with what the containers have that are about to get something else. */
export function podBeforeResize(pod: Pod, update: readonly ContainerResize[]): Pod {
  if (update.length === 0) return pod
  const { containers } = sizeOf(pod)
  for (const { container, given } of update) containers[container.name] = given.own
  return withSize(pod, { whole: update[0]!.given.whole, containers })
}
