import type NoiseSecretStream from '@hyperswarm/secret-stream'
import type { Server, ServerWebSocket } from 'bun'
import { keyPair } from 'hypercore-crypto'
import { FairSlots } from '../../../../../mesh/concurrency/fair-slots.ts'
import type { Endpoint } from '../../../../../mesh/swarm/endpoint.ts'
import type { Rendezvous } from '../../../../../mesh/swarm/rendezvous.ts'
import { maxMessageBytes } from '../../../../../mesh/websocket/websocket-stream.ts'
import { parseRelayUrl, type RelayRequest, relayConsent, relayPortOf } from '../protocol/relay.ts'

interface Visit extends RelayRequest {
  from: string
  node?: NoiseSecretStream
  /** The start of the client's handshake, held until the node consents. */
  held: Buffer | undefined
}
type Client = ServerWebSocket<Visit>

const maxClients = 256
export const maxClientsPerAddress = 32
const consentTimeoutMs = 15_000
const maxHeldBytes = 4096
/** The node's stream is paused long before. */
const maxUnsentBytes = 2 << 20
/** Both ends send a keepalive every 5 s. */
const idleSeconds = 60

/**
 * Forwards ciphertext between clients' WebSockets and nodes. `udp` is the rendezvous' first UDP address. Throws if the
 * TCP port cannot be used.
 */
export function serveRelay(rendezvous: Pick<Rendezvous, 'dial'>, udp: Endpoint): Pick<Server<Visit>, 'stop'> {
  const clients = new FairSlots<Client>(maxClients, maxClientsPerAddress, () => false)
  const refusal = (status: number) => new Response(null, { status, headers: { connection: 'close' } })
  return Bun.serve<Visit>({
    hostname: udp.host,
    port: relayPortOf(udp.port),
    maxRequestBodySize: 1024,
    fetch(request, server) {
      const wanted = parseRelayUrl(request.url)
      if (!wanted) return refusal(404)
      const from = server.requestIP(request)?.address ?? ''
      if (!clients.makeRoom(from, (evicted) => evicted.terminate())) return refusal(503)
      return server.upgrade(request, { data: { ...wanted, from, held: Buffer.alloc(0) } }) ? undefined : refusal(426)
    },
    websocket: {
      maxPayloadLength: maxMessageBytes,
      backpressureLimit: maxUnsentBytes,
      closeOnBackpressureLimit: true,
      idleTimeout: idleSeconds,
      sendPings: false,
      open(client) {
        const { from, nodeKey, ticket } = client.data
        clients.add(from, client)
        attach(client, rendezvous.dial(nodeKey, keyPair(ticket)))
      },
      message: toNode,
      drain: (client) => void (client.getBufferedAmount() === 0 && client.data.node?.resume()),
      close(client) {
        clients.delete(client)
        client.data.node?.destroy()
      },
    },
  })
}

function toNode(client: Client, message: string | Buffer): void {
  const { node, held } = client.data
  if (typeof message === 'string' || (held && held.length + message.length > maxHeldBytes)) client.terminate()
  else if (held) client.data.held = Buffer.concat([held, message])
  else if (message.length === 0) node!.end(null)
  else if (!node!.write(message)) client.pause()
}

function attach(client: Client, node: NoiseSecretStream): void {
  client.data.node = node
  const timer = setTimeout(() => client.terminate(), consentTimeoutMs)
  const toClient = (bytes: Buffer): void => {
    const { held } = client.data
    if (held === undefined) {
      // An empty message is a keepalive here, and would be a half-close there.
      if (bytes.length > 0 && client.send(bytes) < 0) node.pause()
    } else if (bytes.equals(relayConsent)) {
      clearTimeout(timer)
      client.data.held = undefined
      if (held.length > 0) node.write(held)
    } else node.destroy()
  }
  node.on('data', (bytes) => toClient(bytes as Buffer))
  node.on('drain', () => client.resume())
  node.on('end', () => node.destroy())
  // 'close' follows every error.
  node.on('error', () => {})
  node.on('close', () => {
    clearTimeout(timer)
    client.close(1000)
  })
}
