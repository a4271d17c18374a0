/** A pod's images may be changed while it runs, as by `kubectl set image`. */
import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ContainerState, isSidecar, latest, type PodRuntimeState, type PodWorkerState } from '../../model/state.ts'

const isOfOldImage = (container: Container, instance: ContainerState | undefined): instance is ContainerState =>
  instance?.askedImage !== undefined && instance.askedImage !== container.image

/** Those that run, and have to begin anew. As upstream, an init container that is at work may finish. */
export function runningOldImages({ spec }: Pod, { containers }: PodRuntimeState): ContainerState[] {
  return [...(spec!.initContainers ?? []).filter(isSidecar), ...spec!.containers].flatMap((container) => {
    const instance = latest(containers, container.name)
    return isOfOldImage(container, instance) && instance.state === 'running' ? [instance] : []
  })
}

/** A new image does not wait for the failures of the one before, nor start as that one because its pull ended late. */
export function forgetOldImages({ spec }: Pod, { containers }: PodRuntimeState, memory: PodWorkerState): void {
  for (const container of [...(spec!.initContainers ?? []), ...spec!.containers]) {
    const { name, image } = container
    const pulled = memory.images.get(name)
    if (pulled !== undefined && pulled.image !== image) {
      memory.images.delete(name)
      memory.failures.delete(name)
    }
    const instance = latest(containers, name)
    // One of an older build does not say what it was made of.
    if (instance !== undefined) instance.askedImage ??= image
    if (isOfOldImage(container, instance)) memory.backOffs.set(name, { delayMs: 0, sinceMs: instance.startedAtMs })
  }
}
