import type { udp } from 'bun'
import { guardPort } from '../../../../network/ownership/agent-ports.ts'
import type { OpenSocket } from '../protocol/exchange.ts'

const rebindMs = 500

/** Listens on all addresses, because DHCP may change them while the agent is down. While the port is taken, it keeps trying. */
export const openGuardSocket: OpenSocket = (receive) => {
  let socket: udp.Socket<'buffer'> | undefined
  let isClosed = false
  const bind = async (hostname: string): Promise<udp.Socket<'buffer'>> =>
    Bun.udpSocket({
      hostname,
      port: guardPort,
      // Without a handler, an ICMP error is an uncaught exception.
      socket: { data: (_socket, datagram, _port, address) => receive(datagram, address), error() {} },
    })
  const open = async (): Promise<void> => {
    if (isClosed) return
    // The kernel may lack IPv6. If both fail, the agent warns that no grants arrive.
    socket = await bind('::')
      .catch(() => bind('0.0.0.0'))
      .catch(() => void setTimeout(open, rebindMs))
    if (isClosed) socket?.close()
  }
  void open()
  return {
    send(datagram, address) {
      // The kernel reports an ICMP error from one peer by failing the next send, which may be to another peer.
      for (let tries = 0; tries < 2; tries++) {
        try {
          const needsMapping = socket?.hostname === '::' && !address.includes(':')
          return void socket?.send(datagram, guardPort, needsMapping ? `::ffff:${address}` : address)
        } catch {
          // Otherwise there is no route, which is the same as a lost datagram.
        }
      }
    },
    close() {
      isClosed = true
      socket?.close()
    },
  }
}
