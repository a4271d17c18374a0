/**
 * How nodes ask each other: one tunnel for each call. Nodes of the previous release are peers, so a call's purpose and encoding never
 * change, and fields are only added. Raw byte streams, such as exec and port-forward, use tunnels directly.
 */

import { within } from '../../mesh/clock/deadline.ts'
import type { Member } from '../../mesh/identity/member.ts'
import type { Links, PeerKey } from '../../mesh/link/links.ts'
import { anyRole, type Role } from '../../mesh/link/links.ts'
import { send, TunnelReader } from '../../mesh/tunnel/tunnel-io.ts'
import type { Tunnel, Tunnels } from '../../mesh/tunnel/tunnels.ts'
import { authorText, type CommandAuthor, parseAuthor, streamAs } from './author/command-author.ts'

/** The members of the cluster, and the connections to them. */
export interface Peers {
  links: Pick<Links, 'self' | 'status'>
  tunnels: Tunnels
  members(): readonly Peer[]
}

export type Peer = Pick<Member, 'key' | 'name' | 'number' | 'joinedMs'>

/** The response of one member, or why there is none. */
export type PeerResult<Response> = { peer: Peer; response: Response; error?: undefined } | { peer: Peer; error: Error }

const maxJsonBytes = 4 * 1024 * 1024

/** Adds the author of the running command, if any. */
function withAuthor(metadata?: Record<string, string>): Record<string, string> | undefined {
  const commandAuthor = authorText()
  return commandAuthor === undefined ? metadata : { ...metadata, commandAuthor }
}

function actingFor<T>(author: CommandAuthor | undefined, items: AsyncIterable<T>): AsyncIterable<T> {
  return author ? streamAs(author, items) : items
}

/** This node and the members linked to it, by member number: an order on which nodes agree without quorum. */
export function linkedMembers({ links, members }: Omit<Peers, 'tunnels'>): Peer[] {
  const linked = new Set(links.status(anyRole).flatMap(({ peer, state }) => (state === 'connected' ? [peer] : [])))
  return members()
    .filter(({ key }) => key === links.self || linked.has(key))
    .sort((a, b) => a.number - b.number)
}

/** A JSON request, answered by JSON or by bytes. */
export class PeerCall<Request, Response = never> {
  /**
   * @param timeoutMs for the response to begin, and for each further chunk of it
   * @param roles of the nodes that may make the call; by default only full peers
   */
  constructor(
    readonly purpose: string,
    readonly timeoutMs: number,
    readonly roles?: readonly Role[],
  ) {}

  /** The caller gets the message of what `respond` throws. */
  serve(tunnels: Tunnels, respond: (request: Request, peer: PeerKey) => Promise<Response>): void {
    this.serveBytes(tunnels, async function* (request, peer) {
      yield Buffer.from(JSON.stringify((await respond(request, peer)) ?? null))
    })
  }

  serveBytes(tunnels: Tunnels, respond: (request: Request, peer: PeerKey) => AsyncIterable<Uint8Array>): void {
    const handle = async (tunnel: Tunnel, peer: PeerKey, authorText?: string) => {
      // An edge node must not name an author.
      const author = this.roles ? undefined : parseAuthor(authorText)
      const chunks = respond(await readJson<Request>(this.#chunks(tunnel)), peer)
      for await (const chunk of actingFor(author, chunks)) await send(tunnel, chunk)
      tunnel.end(null)
    }
    tunnels.accept(
      this.purpose,
      (tunnel, { metadata }, peer) => {
        handle(tunnel, peer, metadata?.commandAuthor).catch((error) => tunnel.destroy(error))
      },
      this.roles,
    )
  }

  /** Rejects if the peer is unreachable or late, and with `UnknownPurposeError` if its release does not know this call. */
  ask(tunnels: Tunnels, peer: PeerKey, request: Request): Promise<Response> {
    return readJson(this.askBytes(tunnels, peer, request))
  }

  /**
   * Asks all linked members at once, and returns their results by member number. This node takes part only if `respondLocally` is
   * given. Rejects only with what that throws.
   */
  askAll(peers: Peers, request: Request, respondLocally?: () => Promise<Response>): Promise<PeerResult<Response>[]> {
    const results = linkedMembers(peers).flatMap((peer): Promise<PeerResult<Response>> | [] => {
      if (peer.key === peers.links.self) return respondLocally?.().then((response) => ({ peer, response })) ?? []
      return this.ask(peers.tunnels, peer.key, request).then(
        (response) => ({ peer, response }),
        (error: Error) => ({ peer, error }),
      )
    })
    return Promise.all(results)
  }

  async *askBytes(tunnels: Tunnels, peer: PeerKey, request: Request): AsyncGenerator<Uint8Array> {
    const tunnel = await tunnels.open(peer, { purpose: this.purpose, metadata: withAuthor() })
    try {
      tunnel.end(Buffer.from(JSON.stringify(request)))
      yield* this.#chunks(tunnel)
    } finally {
      tunnel.destroy()
    }
  }

  async *#chunks(tunnel: Tunnel): AsyncGenerator<Uint8Array> {
    const reader = new TunnelReader(tunnel)
    const late = () => new Error(`the other node sent nothing for ${this.timeoutMs / 1000} s`)
    for (;;) {
      const chunk = await within(this.timeoutMs, reader.chunk(), late)
      if (chunk === undefined) return
      yield chunk
    }
  }
}

async function readJson<T>(chunks: AsyncIterable<Uint8Array>): Promise<T> {
  const parts: Uint8Array[] = []
  let sizeBytes = 0
  for await (const chunk of chunks) {
    sizeBytes += chunk.byteLength
    if (sizeBytes > maxJsonBytes) throw new Error(`a message between nodes is larger than ${maxJsonBytes} bytes`)
    parts.push(chunk)
  }
  return JSON.parse(Buffer.concat(parts).toString())
}

export interface PeerStreamFormat<Request, Item> {
  purpose: string
  /** Default 10 s. */
  openTimeoutMs?: number
  /** A longer line ends the stream with an error. */
  maxLineBytes: number
  /** The request travels as the tunnel's metadata. What `decodeRequest` throws refuses the tunnel. */
  encodeRequest(request: Request): Record<string, string> | undefined
  decodeRequest(metadata: Record<string, string>): Request
  /** One line, without its newline. */
  encodeItem(item: Item): string
  decodeItem(line: string): Item
}

/** A request that is answered by any number of items, one a line, with backpressure and without a deadline. */
export class PeerStream<Request, Item> {
  readonly #format: PeerStreamFormat<Request, Item>

  constructor(format: PeerStreamFormat<Request, Item>) {
    this.#format = format
  }

  /** Each batch that `respond` yields is one write. Its signal is aborted when the caller has gone. */
  serve(tunnels: Tunnels, respond: (request: Request, signal: AbortSignal) => AsyncIterable<readonly Item[]>): void {
    const { purpose, decodeRequest, encodeItem } = this.#format
    const handle = async (tunnel: Tunnel, request: Request, authorText?: string) => {
      const closed = new AbortController()
      tunnel.on('close', () => closed.abort())
      const reader = new TunnelReader(tunnel)
      for await (const batch of actingFor(parseAuthor(authorText), respond(request, closed.signal))) {
        if (batch.length > 0) await send(tunnel, Buffer.from(batch.map((item) => `${encodeItem(item)}\n`).join('')))
      }
      tunnel.end(null)
      // The tunnel closes only when both directions were read to their end.
      await reader.chunk()
    }
    tunnels.accept(purpose, (tunnel, { metadata: { commandAuthor, ...metadata } = {} }) => {
      handle(tunnel, decodeRequest(metadata), commandAuthor).catch((error) => tunnel.destroy(error))
    })
  }

  /** Ends without an error when the signal is aborted. Throws as `PeerCall.ask` rejects. */
  async *ask(tunnels: Tunnels, peer: PeerKey, request: Request, signal: AbortSignal): AsyncGenerator<Item, void> {
    const { purpose, openTimeoutMs, maxLineBytes, encodeRequest, decodeItem } = this.#format
    const tunnel = await tunnels.open(peer, { purpose, metadata: withAuthor(encodeRequest(request)) }, openTimeoutMs)
    const reader = new TunnelReader(tunnel)
    const close = () => tunnel.destroy()
    signal.addEventListener('abort', close)
    try {
      if (signal.aborted) return
      tunnel.end(null)
      for await (const line of readLines(reader, maxLineBytes)) yield decodeItem(line)
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      signal.removeEventListener('abort', close)
      close()
    }
  }
}

async function* readLines(reader: TunnelReader, maxLineBytes: number): AsyncGenerator<string> {
  let parts: Buffer[] = []
  let sizeBytes = 0
  for (let chunk = await reader.chunk(); chunk !== undefined; chunk = await reader.chunk()) {
    for (let start = 0; start < chunk.length;) {
      const newline = chunk.indexOf('\n', start)
      const end = newline < 0 ? chunk.length : newline
      sizeBytes += end - start
      if (sizeBytes > maxLineBytes) throw new Error(`the other node sent a line longer than ${maxLineBytes} bytes`)
      parts.push(chunk.subarray(start, end))
      start = end + 1
      if (newline < 0) continue
      yield (parts.length === 1 ? parts[0]! : Buffer.concat(parts)).toString()
      parts = []
      sizeBytes = 0
    }
  }
}
