import { formatAddress, parseCidr } from './address.ts'

/** The TCP port that probes connect to, inside the probe's own network namespace. */
export const probePort = 28460

/** The last byte of every node's probe client. */
export const clientByte = 255

/**
 * Where a node's probes stand. The first and the last address of its /24 are never given to a pod, and work like any other
 * because every pod is routed as a single address. The gateway is the host's end of every pod's device.
 */
export function probeAddresses(podCidr: string): { target: string; gateway: string; client: string } {
  const { address } = parseCidr(podCidr)
  const nth = (last: number) => formatAddress(address.with(-1, last))
  return { target: nth(0), gateway: nth(1), client: nth(clientByte) }
}
