import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { BlockList } from 'node:net'
import { multicastGroup, multicastPort } from '../../../../../mesh/swarm/lan/multicast.ts'
import { hostInterfaces } from '../../../../../mesh/udx/host-interfaces.ts'
import { isPodLink } from '../../../../network/netlink/device-names.ts'

export interface LanSocket extends Disposable {
  send(datagram: Buffer): void
}

/** This host's IPv4 addresses on Ethernet and Wi-Fi, in CIDR notation. A tunnel has no MAC address; `zt` is ZeroTier. */
export function lanNetworks(): string[] {
  return Object.entries(hostInterfaces())
    .flatMap(([name, addresses = []]) => (isPodLink(name) || /^(zt|tap)/.test(name) ? [] : addresses))
    .flatMap(({ family, mac, cidr }) => (family === 'IPv4' && mac !== '00:00:00:00:00:00' && cidr ? [cidr] : []))
}

/**
 * Exchanges datagrams with one local network. Everything is sent by multicast with a TTL of 1, which no router forwards. The
 * group and port are those of node discovery, so firewalls need no further rule.
 */
export async function openLanSocket(
  network: string,
  received: (datagram: Buffer, socket: LanSocket) => void,
): Promise<LanSocket> {
  const [host = '', prefix] = network.split('/')
  const subnet = new BlockList()
  subnet.addSubnet(host, Number(prefix))
  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  // A datagram that cannot be sent is like a lost one: the locked node repeats its request.
  const ignore = () => {}
  const lan: LanSocket = {
    send: (datagram) => socket.send(datagram, multicastPort, multicastGroup, ignore),
    [Symbol.dispose]: () => socket.close(),
  }
  try {
    const listening = once(socket.on('error', ignore), 'listening')
    socket.bind(multicastPort, multicastGroup)
    await listening
    socket.addMembership(multicastGroup, host)
    socket.setMulticastInterface(host)
    socket.setMulticastTTL(1)
  } catch (error) {
    socket.close()
    throw error
  }
  socket.on('message', (datagram, { address }) => subnet.check(address) && received(datagram, lan))
  return lan
}
