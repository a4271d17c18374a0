import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { allContainers } from '../model/state.ts'

/**
 * The pod without the volumes that no container mounts, as upstream: a missing Secret in an unused volume does not
 * block the pod, and no driver is called. emptyDir and image volumes are kept, because other code looks them up.
 */
export function withUsedVolumes(pod: Pod): Pod {
  const used = new Set(
    allContainers(pod).flatMap(({ volumeMounts = [], volumeDevices = [] }) =>
      [...volumeMounts, ...volumeDevices].map(({ name }) => name),
    ),
  )
  const volumes = pod.spec!.volumes?.filter(({ name, emptyDir, image }) => used.has(name) || emptyDir || image)
  return { ...pod, spec: { ...pod.spec!, volumes } }
}
