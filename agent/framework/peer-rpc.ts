import { within } from '../../mesh/clock/deadline.ts'
import type { Member } from '../../mesh/identity/member.ts'
import type { Links, PeerKey } from '../../mesh/link/links.ts'
import type { Tunnel, Tunnels } from '../../mesh/tunnel/tunnels.ts'
import { FrameReader, send } from '../cluster/pod-stream/frame.ts'

/** The nodes of a cluster, and the ways to them. */
export interface Peers {
  links: Pick<Links, 'self' | 'status'>
  tunnels: Tunnels
  members(): readonly Peer[]
}

export type Peer = Pick<Member, 'key' | 'name' | 'number' | 'joinedMs'>

const maxJsonBytes = 4 * 1024 * 1024

/** This node and those that it is linked with, by their numbers: an order that all agree on without a majority. */
export function linkedMembers({ links, members }: Omit<Peers, 'tunnels'>): Peer[] {
  const linked = new Set(links.status().flatMap(({ peer, state }) => (state === 'connected' ? [peer] : [])))
  return members()
    .filter(({ key }) => key === links.self || linked.has(key))
    .sort((a, b) => a.number - b.number)
}

/** What nodes ask each other, in a tunnel each time: JSON one way, then JSON or bytes the other. Fields only get added. */
export class PeerCall<Asked, Answer = never> {
  /** @param timeoutMs for the answer to begin, and for each further piece of it */
  constructor(
    readonly purpose: string,
    readonly timeoutMs: number,
  ) {}

  /** What `answer` throws is thrown at who asked. */
  serve(tunnels: Tunnels, answer: (asked: Asked, peer: PeerKey) => Promise<Answer>): void {
    this.serveBytes(tunnels, async function* (asked, peer) {
      yield Buffer.from(JSON.stringify((await answer(asked, peer)) ?? null))
    })
  }

  serveBytes(tunnels: Tunnels, answer: (asked: Asked, peer: PeerKey) => AsyncIterable<Uint8Array>): void {
    const converse = async (tunnel: Tunnel, peer: PeerKey) => {
      for await (const chunk of answer(await jsonOf<Asked>(this.#chunks(tunnel)), peer)) await send(tunnel, chunk)
      tunnel.end(null)
    }
    tunnels.accept(this.purpose, (tunnel, _request, peer) => {
      converse(tunnel, peer).catch((error) => tunnel.destroy(error))
    })
  }

  /** Rejects when the peer is away, is late, or runs a release that does not know the question. */
  ask(tunnels: Tunnels, peer: PeerKey, asked: Asked): Promise<Answer> {
    return jsonOf(this.askBytes(tunnels, peer, asked))
  }

  async *askBytes(tunnels: Tunnels, peer: PeerKey, asked: Asked): AsyncGenerator<Uint8Array> {
    const tunnel = await tunnels.open(peer, { purpose: this.purpose })
    try {
      tunnel.end(Buffer.from(JSON.stringify(asked)))
      yield* this.#chunks(tunnel)
    } finally {
      tunnel.destroy()
    }
  }

  async *#chunks(tunnel: Tunnel): AsyncGenerator<Uint8Array> {
    const reader = new FrameReader(tunnel)
    const late = () => new Error(`the other node said nothing for ${this.timeoutMs / 1000} s`)
    for (;;) {
      const chunk = await within(this.timeoutMs, reader.chunk(), late)
      if (chunk === undefined) return
      yield chunk
    }
  }
}

async function jsonOf<T>(chunks: AsyncIterable<Uint8Array>): Promise<T> {
  const parts: Uint8Array[] = []
  let sizeBytes = 0
  for await (const chunk of chunks) {
    sizeBytes += chunk.byteLength
    if (sizeBytes > maxJsonBytes) throw new Error(`nodes tell each other ${maxJsonBytes} bytes at a time, at most`)
    parts.push(chunk)
  }
  return JSON.parse(Buffer.concat(parts).toString())
}
