import type { Node } from '../../../api/schema/generated/types/core-v1.ts'

/**
 * Ports at a node's own address where it answers what is sent to the service addresses of API and DNS: the ports of the
 * services themselves are free for any program of the host.
 */
export interface AgentPorts {
  api: number
  dns: number
  /** Answers what is sent to `kubeletPort` of the node's own address. Absent: another program listens there. */
  kubelet?: number
}

/** Where monitoring looks for a kubelet. Nothing of ours listens there, so that another Kubernetes on the machine can. */
export const kubeletPort = 10250
const preferredKubeletPort = 28450

/** Below those that the kernel gives to clients and those of NodePorts, and no known program's. */
export const preferredPorts: AgentPorts = { api: 28443, dns: 28453 }

const annotations = { api: 'skein.local/api-port', dns: 'skein.local/dns-port' }

/** What a Node object tells others of these ports. */
export const portAnnotations = ({ api, dns }: AgentPorts): Record<string, string> => ({
  [annotations.api]: `${api}`,
  [annotations.dns]: `${dns}`,
})

/** A node's ports; undefined for one of an earlier release, which answers DNS at port 53 and the API nowhere else. */
export function agentPortsOf({ metadata }: Node): AgentPorts | undefined {
  const port = (name: keyof typeof annotations) => Number(metadata?.annotations?.[annotations[name]])
  const ports = { api: port('api'), dns: port('dns') }
  const isPort = (value: number) => Number.isInteger(value) && value > 0 && value < 65_536
  return isPort(ports.api) && isPort(ports.dns) ? ports : undefined
}

/** Rejects where another node of this machine has the same place. */
export const findAgentPorts = async (address: string): Promise<AgentPorts> => ({
  api: await freePort(address, preferredPorts.api),
  dns: await freePort(address, preferredPorts.dns),
  kubelet: (await isFree(address, kubeletPort)) ? await freePort(address, preferredKubeletPort) : undefined,
})

/**
 * The preferred port, or any other where a program of the host listens at every address. Throws where somebody has this
 * very address: another node has the same place.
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
