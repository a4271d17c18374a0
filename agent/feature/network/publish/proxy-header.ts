import { addressOf } from '../../../network/address/address.ts'
import { uint16BigEndian } from '../../../network/netlink/message.ts'
import type { ClientStream } from './tunnel-connection.ts'

const signature = Buffer.from('\r\n\r\n\0\r\nQUIT\n', 'latin1')

/**
 * The PROXY protocol v2 header for the node's proxy. It has the client's address, and any name restricts it to that
 * host.
 */
export function proxyHeader({ client, clientPort, port, name }: ClientStream): Buffer {
  const [proxied, tcp4, tcp6, authority] = [0x21, 0x11, 0x21, 0x02]
  const source = addressOf(client)
  const named = name ? [Uint8Array.of(authority), uint16BigEndian(name.length), Buffer.from(name)] : []
  const body = Buffer.concat([
    source,
    new Uint8Array(source.length),
    uint16BigEndian(clientPort),
    uint16BigEndian(port),
    ...named,
  ])
  return Buffer.concat([
    signature,
    Uint8Array.of(proxied, source.length === 4 ? tcp4 : tcp6),
    uint16BigEndian(body.length),
    body,
  ])
}
