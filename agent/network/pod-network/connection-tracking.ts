import { availableParallelism } from 'node:os'
import { readSysctl, setSysctl } from './sysctl.ts'

const folder = 'net/netfilter/nf_conntrack'

/**
 * The minimum conntrack settings. All pod connections are tracked, and a connection that drops out of the table is
 * reset. The numbers are kube-proxy's defaults (pkg/proxy/apis/config/v1alpha1/defaults.go).
 */
export const minConntrackSettings = (processors: number) =>
  ({
    /** Connections; the kernel's own number follows from the memory, and is small on small machines. */
    max: Math.max(32 * 1024 * processors, 128 * 1024),
    /** Of one that the server has closed and the client has not: the rest of an answer may take long. */
    tcp_timeout_close_wait: 3600,
  }) as const

/** The least values by the settings' paths. */
export const conntrackLimits = (): [string, number][] =>
  Object.entries(minConntrackSettings(availableParallelism())).map(([name, value]) => [`${folder}_${name}`, value])

/** Raises the settings that are too low. Returns a message for each one that cannot be changed, as in a container. */
export function raiseConntrackLimits(): string[] {
  return conntrackLimits().flatMap(([path, value]) => {
    try {
      if (Number(readSysctl(path)) < value) setSysctl(path, `${value}`, 'to support many long-lived connections')
      return []
    } catch (error) {
      return [(error as Error).message]
    }
  })
}
