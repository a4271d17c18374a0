import type { ServerWebSocket } from 'bun'
import { badRequest } from '../../object/status.ts'
import { type ByteStream, isResetByPod } from '../pod/pod-streams.ts'
import type { Pausable } from './byte-pipe.ts'
import type { ChannelProtocol } from './channel-protocol.ts'
import { Channels } from './channels.ts'
import { joinWithPod } from './join.ts'
import { forwardFailure } from './port-forward.ts'
import type { StreamSession, StreamSocket } from './session.ts'

/** Of one WebSocket: each takes two channels, of which there are 255. */
const maxPorts = 100

/** The ports that the query names. Throws ApiError 400. */
export function forwardedPorts(query: URLSearchParams): number[] {
  const texts = query.getAll('ports').flatMap((text) => text.split(','))
  if (texts.length === 0) throw badRequest('query parameter "ports" is required')
  if (texts.length > maxPorts) throw badRequest(`more than ${maxPorts} ports: use a connection for each`)
  return texts.map((text) => {
    const port = /^\d{1,5}$/.test(text) ? Number(text) : 0
    if (port < 1 || port > 65_535) throw badRequest(`unable to parse ${JSON.stringify(text)} as a port`)
    return port
  })
}

/**
 * Port-forward of clients without SPDY (those of Python, Java and JavaScript): one connection for each port, on a channel
 * for its bytes and one for what went wrong. Both begin with the port. Upstream: portforward/websocket.go of
 * k8s.io/cri-streaming.
 */
export class ChannelForward implements StreamSession {
  readonly #connect: (port: number) => Promise<ByteStream>
  readonly #ports: readonly number[]
  readonly #protocol: ChannelProtocol
  readonly #client: Pausable
  readonly #broken = new AbortController()
  #channels: Channels | undefined

  constructor(
    connect: (port: number) => Promise<ByteStream>,
    ports: readonly number[],
    protocol: ChannelProtocol,
    client: Pausable,
  ) {
    this.#connect = connect
    this.#ports = ports
    this.#protocol = protocol
    this.#client = client
  }

  open(socket: ServerWebSocket<StreamSocket>): void {
    const channels = new Channels(socket, this.#protocol, this.#client)
    this.#channels = channels
    const forwarding = this.#ports.map((port, index) => this.#forward(channels, port, 2 * index))
    void Promise.all(forwarding).then(() => channels.end())
  }

  message(_: ServerWebSocket<StreamSocket>, data: Buffer): void {
    this.#channels?.receive(data)
  }

  drain(): void {
    this.#channels?.drain()
  }

  /** A client that closes in order has said all that it had to: the pod is still given it, and its end. */
  close(isOrderly: boolean): void {
    this.#channels?.close(isOrderly)
    if (!isOrderly) this.#broken.abort(new Error('the client has disconnected'))
  }

  async #forward(channels: Channels, port: number, channel: number): Promise<void> {
    const readable = channels.input(channel)
    const head = Buffer.alloc(2)
    head.writeUInt16LE(port)
    await channels.send(channel, head)
    await channels.send(channel + 1, head)
    const ended = Promise.withResolvers<void>()
    try {
      const joined = joinWithPod(
        {
          readable,
          broken: this.#broken.signal,
          write: (bytes) => channels.send(channel, bytes),
          end: () => ended.resolve(),
        },
        await this.#connect(port),
      )
      // A client of most of these protocols has no way to end its direction: the pod's end is both's.
      await (this.#protocol.hasClose ? joined : Promise.race([joined, ended.promise]))
    } catch (reason) {
      const text = reason instanceof Error ? reason.message : String(reason)
      await readable.cancel().catch(() => {})
      await channels.send(
        channel + 1,
        Buffer.from(forwardFailure(port, isResetByPod(reason) ? 'connection reset' : text)),
      )
    }
  }
}
