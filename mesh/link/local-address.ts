import { existsSync } from 'node:fs'
import { BlockList, isIP } from 'node:net'
import { hostInterfaces } from '../udx/host-interfaces.ts'

/** Whether an IP address is on this host or on a network that this host is attached to. */
export type IsLocalAddress = (host: string) => boolean

const alwaysLocal = subnets(['127.0.0.0/8', '169.254.0.0/16', '::1/128', 'fe80::/10'])
const privateRanges = subnets(['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'])

const subnetsByDevice = new Map<string, string[]>()

/**
 * The default for links. A device without a carrier is not listed, and packets can arrive before it is listed again.
 * It therefore keeps its subnets while it exists. Otherwise, a connection from that moment would count as remote until it closes.
 */
export const isOnLocalNetwork: IsLocalAddress = (host) => {
  const listed = hostInterfaces()
  for (const device of subnetsByDevice.keys())
    if (!listed[device] && !existsSync(`/proc/sys/net/ipv4/conf/${device}`)) subnetsByDevice.delete(device)
  for (const [device, list = []] of Object.entries(listed))
    subnetsByDevice.set(
      device,
      list.flatMap(({ cidr }) => cidr ?? []),
    )
  return isLocalAddress(host, [...subnetsByDevice.values()].flat())
}

/**
 * True for loopback and link-local addresses, and for private addresses inside one of the subnets. An IPv6 address need not
 * be private, because the hosts of a LAN usually have global ones.
 */
export function isLocalAddress(host: string, cidrs: readonly string[]): boolean {
  if (contains(alwaysLocal, host)) return true
  return (isPrivateAddress(host) || isIP(plain(host)) === 6) && contains(subnets(cidrs), host)
}

export function isPrivateAddress(host: string): boolean {
  return contains(privateRanges, host)
}

function subnets(cidrs: readonly string[]): BlockList {
  const list = new BlockList()
  for (const cidr of cidrs) {
    const [host = '', bits] = cidr.split('/')
    const address = plain(host)
    if (isIP(address) !== 0) list.addSubnet(address, Number(bits), familyOf(address))
  }
  return list
}

function contains(list: BlockList, host: string): boolean {
  const address = plain(host)
  return isIP(address) !== 0 && list.check(address, familyOf(address))
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4'
}

/** Without a zone, and without the prefix of an IPv4 address on a dual-stack socket. */
function plain(host: string): string {
  const address = host.replace(/%.*/, '')
  return address.includes('.') ? address.replace(/^::ffff:/i, '') : address
}
