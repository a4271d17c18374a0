import type { Member } from '../../../../mesh/identity/member.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { meshView } from './mesh-view.ts'
import { reportStream } from './peer-rpc.ts'
import { heartbeatMs, type NodeReport } from './report.ts'

export interface MeshSources {
  nodeName: string
  tunnels: Tunnels
  members(): readonly Pick<Member, 'name' | 'key'>[]
  ownReport(): Promise<NodeReport>
}

interface Peer {
  /** Aborted when the peer is no longer watched. */
  dropped: AbortController
  isAsked: boolean
  report?: NodeReport
  /** Counted in looks and not in time: where this node itself stood still, the others were not silent. */
  quietLooks: number
}

/** Two seconds. */
const silentLooks = 4
/** For a node that is away, or of a release that does not tell. */
const retryMs = 2000

/** Hears all nodes for as long as some browser looks, once for all of them. */
export class MeshWatch {
  readonly #peers = new Map<string, Peer>()
  #watchers = 0
  #told = { shape: '', looksAgo: 0 }
  #newest: Uint8Array | undefined
  #next: Promise<Uint8Array> | undefined

  constructor(private readonly sources: MeshSources) {}

  /** A `MeshView` now and at each change. A slow reader misses those between. */
  async *lines(signal: AbortSignal): AsyncGenerator<Uint8Array> {
    this.#watchers++
    try {
      let told = this.#newest ?? (await this.#look())
      yield told
      while (!signal.aborted) {
        const line = await this.#nextLook()
        if (Buffer.compare(line, told) !== 0) yield line
        told = line
      }
    } finally {
      if (--this.#watchers === 0) {
        this.#newest = undefined
        this.#keepOnly([])
      }
    }
  }

  #nextLook(): Promise<Uint8Array> {
    this.#next ??= Bun.sleep(heartbeatMs).then(() => {
      this.#next = undefined
      for (const peer of this.#peers.values()) peer.quietLooks++
      return this.#look()
    })
    return this.#next
  }

  async #look(): Promise<Uint8Array> {
    const { nodeName, members, ownReport } = this.sources
    const others = members().filter(({ name }) => name !== nodeName)
    this.#keepOnly(others.map(({ key }) => key))
    const heard = others.map(({ name, key }) => {
      const peer = this.#peers.get(key) ?? { dropped: new AbortController(), isAsked: false, quietLooks: 0 }
      this.#peers.set(key, peer)
      if (!peer.isAsked) void this.#ask(key, peer)
      return { name, report: peer.report, isSilent: peer.report !== undefined && peer.quietLooks >= silentLooks }
    })
    const view = meshView({ name: nodeName, report: await ownReport() }, heard)
    // Figures change all the time, and links grow with the square of the nodes: of many they are told less often.
    const shape = JSON.stringify([view.nodes, view.warnings, view.links.map(({ way }) => way)])
    if (this.#newest && shape === this.#told.shape && ++this.#told.looksAgo < others.length / 2) return this.#newest
    this.#told = { shape, looksAgo: 0 }
    this.#newest = Buffer.from(`${JSON.stringify(view)}\n`)
    return this.#newest
  }

  #keepOnly(keys: string[]): void {
    for (const [key, peer] of this.#peers) {
      if (keys.includes(key)) continue
      this.#peers.delete(key)
      peer.dropped.abort()
    }
  }

  async #ask(key: string, peer: Peer): Promise<void> {
    peer.isAsked = true
    try {
      for await (const report of reportStream.ask(this.sources.tunnels, key, undefined, peer.dropped.signal)) {
        peer.quietLooks = 0
        peer.report = report ?? peer.report
      }
    } catch {
      // Of a node that does not tell, the state of this node's link to it is shown.
    }
    peer.report = undefined
    await Bun.sleep(retryMs)
    peer.isAsked = false
  }
}
