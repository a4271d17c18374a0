import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { wholeUnits } from '../model/resources.ts'

/** A pod's ephemeral storage usage in bytes, by volume or container name. */
export interface PodDiskUsage {
  /** Disk-backed emptyDir volumes. */
  volumes: ReadonlyMap<string, number>
  /** The containers' writable layers and logs. */
  containers: ReadonlyMap<string, number>
}

const ephemeralStorage = 'ephemeral-storage'

/** Whether any container of the pod has an ephemeral storage limit. */
export function hasStorageLimit({ spec }: Pod): boolean {
  return spec!.containers.some(({ resources }) => wholeUnits(resources?.limits?.[ephemeralStorage]) !== undefined)
}

/**
 * The kubelet's message for the first exceeded storage limit; undefined if there is none. Checks emptyDir volumes, then
 * the pod's total (the sum of its containers' limits), then each container. Upstream: localStorageEviction.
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
