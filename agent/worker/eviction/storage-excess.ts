import type { Container, Pod, PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { podLimits } from '../../../api/schema/quota/pod-resources.ts'
import { wholeUnits } from '../model/resources.ts'
import { isSidecar } from '../model/state.ts'

/** A pod's ephemeral storage usage in bytes, by volume or container name. */
export interface PodDiskUsage {
  /** Disk-backed emptyDir volumes. */
  volumes: ReadonlyMap<string, number>
  /** The containers' writable layers and logs. */
  containers: ReadonlyMap<string, number>
}

const ephemeralStorage = 'ephemeral-storage'

const lastingContainers = ({ containers, initContainers = [] }: PodSpec): Container[] => [
  ...containers,
  ...initContainers.filter(isSidecar),
]

/** Whether any container of the pod has an ephemeral storage limit. */
export const hasStorageLimit = ({ spec }: Pod): boolean =>
  lastingContainers(spec!).some(({ resources }) => resources?.limits?.[ephemeralStorage])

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
  const limits = lastingContainers(spec!).flatMap(({ name, resources }) => {
    const text = resources?.limits?.[ephemeralStorage]
    const bytes = wholeUnits(text)
    return bytes === undefined ? [] : [{ name, text, bytes }]
  })
  if (limits.length === 0) return undefined
  const total = Number(podLimits({ spec }).get(ephemeralStorage)!.nanos / 1_000_000_000n)
  const used = [...volumes.values(), ...containers.values()].reduce((sum, bytes) => sum + bytes, 0)
  if (used > total) {
    const text = limits[0]!.bytes === total ? limits[0]!.text : total
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${text}. `
  }
  const over = limits.find(({ name, bytes }) => bytes > 0 && (containers.get(name) ?? 0) > bytes)
  return over && `Container ${over.name} exceeded its local ephemeral storage limit "${over.text}". `
}
