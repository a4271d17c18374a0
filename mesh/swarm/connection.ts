import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { Connection } from '../link/transport.ts'
import { Roaming } from '../udx/roaming.ts'
import type { UDXStream } from '../udx/stream.ts'
import type { DhtNode } from './dht-node.ts'
import { formatEndpoint } from './endpoint.ts'
import type { SwarmOptions } from './swarm-options.ts'

/** A guest has no link whose pings would keep its NAT mapping open. */
const guestKeepAliveMs = 5000

/**
 * A stream of the DHT as a connection, once its handshake is done; undefined when it closed before that. `changed` is called
 * when a relayed stream has become a direct one, or when the peer's address has changed.
 */
export async function connectionOf(
  stream: NoiseSecretStream,
  node: Pick<DhtNode, 'isRelayed'>,
  changed: (connection: Connection) => void,
): Promise<Connection | undefined> {
  // Whoever owns the stream listens to its close too; without any listener an error would end the process.
  stream.on('error', () => {})
  if (!(await stream.opened) || stream.destroying) return undefined
  const raw = (stream as unknown as { rawStream: UDXStream }).rawStream
  const connection: Connection = {
    stream,
    peer: stream.remotePublicKey.toString('hex'),
    ...pathOf(raw, node),
    isInitiator: stream.isInitiator,
  }
  // The link has its own pings. Disabling the keepalive only here keeps secret-stream's filter for the empty keepalive
  // messages that a peer may send first, which `connectionKeepAlive: false` would pass on as data.
  stream.setKeepAlive(0)
  const update = () => {
    Object.assign(connection, pathOf(raw, node))
    changed(connection)
  }
  // A stream that began on a relay does not roam: a late packet from the relay would move it back.
  if (connection.pathKind === 'udp') raw.roaming = new Roaming(raw)
  raw.on('remote-changed' as 'open', update).on('remote-moved' as 'open', update)
  return connection
}

/** Hands the connection to `guests` if it is a guest's. Returns whether it is. */
export function acceptGuest(guests: SwarmOptions['guests'], connection: Connection): boolean {
  const { stream, via } = connection
  if (!guests?.isAllowed(stream.remotePublicKey)) return false
  stream.setKeepAlive(guestKeepAliveMs)
  guests.accept(stream, via, connection)
  return true
}

function pathOf(raw: UDXStream, node: Pick<DhtNode, 'isRelayed'>): Pick<Connection, 'pathKind' | 'via' | 'host'> {
  const isRelayed = node.isRelayed(raw)
  const remoteHost = raw.socket?.udx.aliases?.ipv6Of(raw.remoteHost ?? '') ?? raw.remoteHost
  const host = isRelayed ? undefined : (remoteHost ?? undefined)
  const via = formatEndpoint({ host: remoteHost ?? '', port: raw.remotePort })
  return { pathKind: isRelayed ? 'relayed' : 'udp', via, host }
}
