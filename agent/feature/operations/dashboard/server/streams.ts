import { ApiError } from '../../../../../api/object/api-error.ts'
import { badRequest, tooManyRequests } from '../../../../../api/object/status.ts'
import { toApiError } from '../../../../../api/resource/store-error.ts'
import type { Gateway } from '../../../../../api/server/gateway.ts'
import { MessageSender } from '../../../../../api/server/stream/message-sender.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import {
  type BrowserMessage,
  maxStreams,
  type NodeMessage,
  type StreamRequest,
  sessionEnded,
} from '../model/protocol.ts'
import { reviewMs, type Sessions, type SignedIn } from './sessions.ts'
import { Terminal } from './terminal.ts'

export interface StreamSources {
  gateway: Gateway
  sessions: Sessions
  clock: Clock
  /** Lines of `MeshView`, until the signal. */
  meshLines(signal: AbortSignal): AsyncIterable<Uint8Array>
}

export type BrowserSocket = ConstructorParameters<typeof MessageSender>[0]

interface Stream {
  /** The API request that the user must stay authorized for while the stream lasts. */
  path: string
  ending: AbortController
  terminal?: Terminal
}

/** Viewing the mesh needs permission to list nodes. */
const meshRight = '/api/v1/nodes'
/** Streams take turns in pieces of this size. */
const pieceBytes = 64 * 1024

/**
 * Multiplexes a browser tab's watches, logs and terminals over one WebSocket, with backpressure. With HTTP/1.1 a
 * browser has only six connections to a host for all its tabs.
 */
export class Streams {
  readonly #open = new Map<number, Stream>()
  readonly #sender: MessageSender
  readonly #reviews = setInterval(() => void this.#review(), reviewMs)

  constructor(
    private readonly sources: StreamSources,
    readonly owner: SignedIn,
    private readonly socket: BrowserSocket,
  ) {
    this.#sender = new MessageSender(socket)
    void this.#review()
  }

  receive(message: BrowserMessage): void {
    const { id } = message
    const fail = (error: unknown) => this.#end(id, error)
    if (message.kind === 'close') this.#end(id)
    else if (message.kind === 'resize') this.#open.get(id)?.terminal?.resize(message.columns, message.rows)
    else if (message.kind === 'shown') this.#open.get(id)?.terminal?.shown(message.sizeBytes)
    else if (message.kind === 'input') this.#type(id, message.text).catch(fail)
    else this.#serve(id, message).then(() => this.#end(id), fail)
  }

  drain(): void {
    this.#sender.drain()
  }

  close(): void {
    clearInterval(this.#reviews)
    this.#sender.close()
    for (const id of this.#open.keys()) this.#end(id)
  }

  async #serve(id: number, request: StreamRequest): Promise<void> {
    if (this.#sender.isClosed) return
    if (this.#open.has(id)) throw badRequest(`stream ${id} is open already`)
    const stream: Stream = { path: request.kind === 'mesh' ? meshRight : request.path, ending: new AbortController() }
    this.#open.set(id, stream)
    if (this.#open.size > maxStreams) throw tooManyRequests(`a tab can have at most ${maxStreams} open streams`, 5)
    const source = await this.#sourceOf(request, stream)
    this.#tell({ kind: 'opened', id })
    const head = Buffer.alloc(4)
    head.writeUInt32BE(id)
    for await (const bytes of source) {
      for (let at = 0; at < bytes.length; at += pieceBytes) {
        if (stream.ending.signal.aborted) return
        await this.#sender.send(Buffer.concat([head, bytes.subarray(at, at + pieceBytes)]))
      }
    }
  }

  async #sourceOf(request: StreamRequest, stream: Stream): Promise<AsyncIterable<Uint8Array> | []> {
    const { gateway, meshLines } = this.sources
    const { session, visitor } = this.owner
    const { signal } = stream.ending
    if (request.kind === 'mesh') {
      gateway.assertAllowed(session.user, meshRight)
      return meshLines(signal)
    }
    if (request.kind === 'read') {
      const headers = { accept: request.accept ?? '*/*', 'user-agent': 'skein-page' }
      const response = await gateway.fetch(visitor, request.path, { headers, signal })
      if (response.ok) return response.body ?? []
      const status = (await response.json().catch(() => ({}))) as { message?: string }
      throw new ApiError(response.status, 'BadRequest', status.message ?? `the API responded with ${response.status}`)
    }
    const { stream: command, leave } = await gateway.exec(visitor, request.path)
    stream.terminal = new Terminal(command, leave, signal)
    return stream.terminal.output()
  }

  async #type(id: number, text: string): Promise<void> {
    await this.#open.get(id)?.terminal?.type(text)
    this.#tell({ kind: 'taken', id })
  }

  /** The API authorizes a stream only when it starts, but a tab may stay open for days. */
  async #review(): Promise<void> {
    const { sessions, gateway, clock } = this.sources
    const { session } = this.owner
    if (!(await sessions.isLive(session))) {
      this.close()
      this.socket.close(sessionEnded, 'the session has expired')
      return
    }
    for (const [id, { path }] of this.#open) {
      try {
        gateway.assertAllowed(session.user, path)
      } catch (error) {
        this.#end(id, error)
      }
    }
    this.#tell({ kind: 'beat', nowMs: clock.nowMs() })
  }

  #end(id: number, error?: unknown): void {
    const stream = this.#open.get(id)
    if (!stream) return
    this.#open.delete(id)
    stream.ending.abort()
    const refusal = error === undefined ? undefined : toApiError(error)
    this.#tell({ kind: 'ended', id, refusal: refusal && { code: refusal.code, message: refusal.message } })
  }

  #tell(message: NodeMessage): void {
    void this.#sender.send(JSON.stringify(message))
  }
}
