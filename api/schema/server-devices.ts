/** The devices that servers offer without a plugin: how pods name them, and who may. */
import type { PodSpec } from './generated/types/core-v1.ts'

export const serverDevicePrefix = 'device.skein/'
export const serverDeviceLabel = `${serverDevicePrefix}allowed`

/** Names of the resources. */
export function serverDevicesOf({ containers = [], initContainers = [] }: PodSpec): string[] {
  return [...initContainers, ...containers]
    .flatMap(({ resources }) => Object.entries(resources?.limits ?? {}))
    .flatMap(([name, count]) => (name.startsWith(serverDevicePrefix) && count !== '0' ? [name] : []))
}

/**
 * Why pods of a namespace get none. Where pods may be privileged, they can take any device anyway; elsewhere a label has
 * to say so, which those who only work in the namespace cannot set.
 */
export function serverDeviceRefusal(
  namespace: string,
  labels: Record<string, string> | undefined,
  mayBePrivileged: boolean,
): string | undefined {
  if (labels?.[serverDeviceLabel] === undefined ? mayBePrivileged : labels[serverDeviceLabel] === 'true')
    return undefined
  return `pods of this namespace may not have the devices of servers; to allow it: kubectl label --overwrite namespace ${namespace} ${serverDeviceLabel}=true`
}
