import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { allContainers } from '../model/state.ts'

/**
 * The pod without the volumes that no container asks for, as upstream: a Secret that is missing there keeps nobody from
 * starting, and no driver is troubled. Empty folders and images stay, for which other parts look.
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
