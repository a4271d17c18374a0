import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { wholeUnits } from '../model/resources.ts'

/** What a pod takes on its node's disk, in bytes, by name. */
export interface PodDiskUsage {
  /** Of emptyDir volumes that are not in memory. */
  volumes: ReadonlyMap<string, number>
  /** What containers wrote into their images' files, and their logs. */
  containers: ReadonlyMap<string, number>
}

const ephemeralStorage = 'ephemeral-storage'

/** Whether a pod's containers have limits of what they may write. */
export function hasStorageLimit({ spec }: Pod): boolean {
  return spec!.containers.some(({ resources }) => wholeUnits(resources?.limits?.[ephemeralStorage]) !== undefined)
}

/**
 * Which limit a pod has passed, in the kubelet's words; undefined where none. Those of emptyDir volumes come before that of the
 * pod, which is the sum of its containers', and that before each container's. Upstream: localStorageEviction.
 */
export function storageExcess({ spec }: Pod, { volumes, containers }: PodDiskUsage): string | undefined {
  for (const { name, emptyDir } of spec!.volumes ?? []) {
    const limitBytes = wholeUnits(emptyDir?.sizeLimit) ?? 0
    if (limitBytes > 0 && (volumes.get(name) ?? 0) > limitBytes)
      return `Usage of EmptyDir volume "${name}" exceeds the limit "${emptyDir!.sizeLimit}". `
  }
  const limits = spec!.containers.flatMap(({ name, resources }) => {
    const text = resources?.limits?.[ephemeralStorage]
    const bytes = wholeUnits(text)
    return bytes === undefined ? [] : [{ name, text, bytes }]
  })
  if (limits.length === 0) return undefined
  const total = limits.reduce((sum, { bytes }) => sum + bytes, 0)
  const used = [...volumes.values(), ...containers.values()].reduce((sum, bytes) => sum + bytes, 0)
  if (used > total) {
    const text = limits.length === 1 ? limits[0]!.text : total
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${text}. `
  }
  const over = limits.find(({ name, bytes }) => bytes > 0 && (containers.get(name) ?? 0) > bytes)
  return over && `Container ${over.name} exceeded its local ephemeral storage limit "${over.text}". `
}
