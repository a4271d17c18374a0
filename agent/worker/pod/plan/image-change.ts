/** A pod's images may be changed while it runs, as by `kubectl set image`. */
import type { Container, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type ContainerState, isSidecar, latest, type PodRuntimeState, type PodWorkerState } from '../../model/state.ts'

const isOfOldImage = (container: Container, instance: ContainerState | undefined): instance is ContainerState =>
  instance?.askedImage !== undefined && instance.askedImage !== container.image

/** The running containers that must restart for a new image. As upstream, a running init container may finish. */
export function runningOldImages({ spec }: Pod, { containers }: PodRuntimeState): ContainerState[] {
  return [...(spec!.initContainers ?? []).filter(isSidecar), ...spec!.containers].flatMap((container) => {
    const instance = latest(containers, container.name)
    return isOfOldImage(container, instance) && instance.state === 'running' ? [instance] : []
  })
}

/**
 * Clears the state of replaced images, so that a new image neither inherits the old back-off nor uses a late pull of
 * the old image.
 */
export function forgetOldImages({ spec }: Pod, { containers }: PodRuntimeState, memory: PodWorkerState): void {
  for (const container of [...(spec!.initContainers ?? []), ...spec!.containers]) {
    const { name, image } = container
    const pulled = memory.images.get(name)
    if (pulled !== undefined && pulled.image !== image) {
      memory.images.delete(name)
      memory.failures.delete(name)
    }
    const instance = latest(containers, name)
    // A container created by an older release does not record its requested image.
    if (instance !== undefined) instance.askedImage ??= image
    if (isOfOldImage(container, instance)) memory.backOffs.set(name, { delayMs: 0, sinceMs: instance.startedAtMs })
  }
}
