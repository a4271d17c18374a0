import { readdir, readFile, readlink } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import type { LinkStatus } from '../../../../mesh/link/links.ts'
import { addressOf, formatCidr, parseCidr } from '../../../network/address/address.ts'
import { isPrivate } from '../../../network/address/private.ts'
import { isPodLink } from '../../../network/netlink/device-names.ts'
import type { HostFacts } from './counter-rules.ts'

/** The networks that this server is directly attached to. The neighbours of a public IPv4 address are not local. */
export function attachedNetworks(): string[] {
  const cidrs = Object.entries(networkInterfaces())
    .flatMap(([name, addresses = []]) => (isPodLink(name) ? [] : addresses))
    .filter(({ address, family, internal }) => !internal && (family === 'IPv6' || isPrivate(addressOf(address))))
    .flatMap(({ cidr }) => (cidr === null ? [] : formatCidr(parseCidr(cidr))))
  return [...new Set(cidrs)].sort()
}

/** The ports of this process's UDP sockets, and of its WebSockets: those that it accepts, and those it dialled for these links. */
export async function agentPorts(
  links: readonly LinkStatus[],
  listenPort: number,
): Promise<Pick<HostFacts, 'udpPorts' | 'tcpPorts'>> {
  const descriptors = await readdir('/proc/self/fd')
  // A descriptor may be closed meanwhile.
  const own = new Set(await Promise.all(descriptors.map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => ''))))
  const localPorts = (sockets: Socket[]) =>
    [...new Set(sockets.filter(({ inode }) => own.has(`socket:[${inode}]`)).map(({ port }) => port))].sort()
  const remotePorts = links.flatMap(({ way, via }) => (way === 'websocket' && via?.includes('://') ? portOf(via) : []))
  const tcp = remotePorts.length === 0 ? [] : await socketsOf('tcp')
  return {
    // A connected UDP socket is a DNS query, whose port would change the rules for nothing.
    udpPorts: localPorts((await socketsOf('udp')).filter(({ remotePort }) => remotePort === 0)),
    tcpPorts: [listenPort, ...localPorts(tcp.filter(({ remotePort }) => remotePorts.includes(remotePort)))],
  }
}

function portOf(via: string): number {
  return Number(URL.parse(via)?.port || (via.startsWith('wss:') ? 443 : 80))
}

interface Socket {
  port: number
  remotePort: number
  inode: string
}

async function socketsOf(protocol: 'udp' | 'tcp'): Promise<Socket[]> {
  // The second file is missing if IPv6 is disabled.
  const tables = [protocol, `${protocol}6`].map((name) => readFile(`/proc/self/net/${name}`, 'utf8').catch(() => ''))
  const rows = (await Promise.all(tables)).flatMap((table) => table.trim().split('\n').slice(1))
  return rows.map((row) => {
    const fields = row.trim().split(/\s+/)
    const [port, remotePort] = [1, 2].map((index) => Number.parseInt(fields[index]!.slice(-4), 16))
    return { port: port!, remotePort: remotePort!, inode: fields[9]! }
  })
}
