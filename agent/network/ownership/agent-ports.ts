import type { Node } from '../../../api/schema/generated/types/core-v1.ts'

/**
 * The ports on a node's overlay address to which the API and DNS Services are forwarded. This leaves ports 443 and 53
 * free for other programs on the host.
 */
export interface AgentPorts {
  api: number
  dns: number
  /** Receives what is sent to `kubeletPort` at the node's overlay address. Absent if another program listens there. */
  kubelet?: number
}

/**
 * The port on which monitoring tools expect a kubelet. Skein does not bind it, so another Kubernetes on the host can.
 */
export const kubeletPort = 10250
const preferredKubeletPort = 28450

/** These ports lie below the ephemeral and NodePort ranges, and no well-known program uses them. */
export const preferredPorts: AgentPorts = { api: 28443, dns: 28453 }

/** UDP, for the heartbeats between the fencing guards of a site. */
export const guardPort = 28480

const annotations = { api: 'skein.local/api-port', dns: 'skein.local/dns-port' }

/** The Node annotations that publish these ports. */
export const portAnnotations = ({ api, dns }: AgentPorts): Record<string, string> => ({
  [annotations.api]: `${api}`,
  [annotations.dns]: `${dns}`,
})

/** A node's ports. Undefined until the node has published them. */
export function agentPortsOf({ metadata }: Node): AgentPorts | undefined {
  const port = (name: keyof typeof annotations) => Number(metadata?.annotations?.[annotations[name]])
  const ports = { api: port('api'), dns: port('dns') }
  const isPort = (value: number) => Number.isInteger(value) && value > 0 && value < 65_536
  return isPort(ports.api) && isPort(ports.dns) ? ports : undefined
}

/** Chooses free ports. Rejects if another node on this machine uses the same overlay address. */
export const findAgentPorts = async (address: string): Promise<AgentPorts> => ({
  api: await freePort(address, preferredPorts.api),
  dns: await freePort(address, preferredPorts.dns),
  kubelet: (await isFree(address, kubeletPort)) ? await freePort(address, preferredKubeletPort) : undefined,
})

/**
 * Returns the preferred port, or a random one if a host program listens on it at all addresses. Throws if the port is
 * taken at this address only, which means that another node on this machine has the same address.
 */
async function freePort(address: string, preferred: number): Promise<number> {
  if (await isFree(address, preferred)) return preferred
  if (await isFree('127.0.0.1', preferred))
    throw new Error(
      `${address}:${preferred} is taken: does another node of Skein run on this machine? Give each ranges of its own ` +
        '(--cluster-cidr, --service-cidr, --node-cidr)',
    )
  for (;;) {
    const probe = Bun.listen({ hostname: address, port: 0, socket: { data() {} } })
    const { port } = probe
    probe.stop(true)
    if (await isFree(address, port)) return port
  }
}

/** For TCP and UDP. */
async function isFree(hostname: string, port: number): Promise<boolean> {
  try {
    Bun.listen({ hostname, port, socket: { data() {} } }).stop(true)
    const udp = await Bun.udpSocket({ hostname, port, socket: { data() {} } })
    udp.close()
    return true
  } catch {
    return false
  }
}
