import type { Member } from '../../../../../mesh/identity/member.ts'
import type { Tunnels } from '../../../../../mesh/tunnel/tunnels.ts'
import { meshView } from './mesh-view.ts'
import { reportStream } from './peer-rpc.ts'
import { heartbeatMs, maxPeersWithFastHeartbeat, type NodeReport, slowHeartbeatMs } from './report.ts'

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
  /** It was asked for slow heartbeats. */
  isSlow?: boolean
  report?: NodeReport
  /** Counted in polls rather than time, so that a pause of this node does not make the others seem silent. */
  quietLooks: number
}

/** Two seconds, or two slow heartbeats and two seconds. */
const silentLooks = ({ isSlow }: Peer) => 4 + (isSlow ? (2 * slowHeartbeatMs) / heartbeatMs : 0)
/** The retry delay for a node that is down or starting. */
const retryMs = 2000

/** Collects the reports of all nodes while any browser watches, once for all browsers. */
export class MeshWatch {
  readonly #peers = new Map<string, Peer>()
  #watchers = 0
  #told = { shape: '', looksAgo: 0 }
  #newest: Uint8Array | undefined
  #next: Promise<Uint8Array> | undefined

  constructor(private readonly sources: MeshSources) {}

  /** Yields a `MeshView` now and at each change. A slow reader skips intermediate views. */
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
      if (!peer.isAsked) void this.#ask(key, peer, others.length > maxPeersWithFastHeartbeat)
      return { name, report: peer.report, isSilent: peer.report !== undefined && peer.quietLooks >= silentLooks(peer) }
    })
    const view = meshView({ name: nodeName, report: await ownReport() }, heard)
    // Measurements change constantly and links grow quadratically, so larger clusters send such updates less often.
    const shape = JSON.stringify([
      view.nodes.map((node) => ({ ...node, traffic: undefined })),
      view.warnings,
      view.links.map(({ way }) => way),
    ])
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

  async #ask(key: string, peer: Peer, isSlow: boolean): Promise<void> {
    peer.isSlow = isSlow
    peer.isAsked = true
    try {
      for await (const report of reportStream.ask(this.sources.tunnels, key, { isSlow }, peer.dropped.signal)) {
        peer.quietLooks = 0
        peer.report = report ?? peer.report
      }
    } catch {
      // For a node that sends no reports, the state of this node's link to it is shown.
    }
    peer.report = undefined
    await Bun.sleep(isSlow ? 3 * slowHeartbeatMs : retryMs)
    peer.isAsked = false
  }
}
