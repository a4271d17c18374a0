import { isIP } from 'node:net'
import { readPrivateFile, writePrivateFile } from '../identity/private-file.ts'
import type { PeerKey } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import type { Dht } from './dht-choice.ts'
import { formatDht } from './dht-choice.ts'
import { type Endpoint, formatEndpoint, parseEndpoint } from './endpoint.ts'

const maxNodes = 20
/** Further peers are not remembered. */
const maxPeers = 1024
const maxPerPeer = 4
/** What the file lacks entirely is written soon. What it has an older version of can wait, to spare the flash. */
const writeDelayMs = { missing: 2000, changed: 3600_000 }

/** `homes` are the DHT nodes that forward handshakes to a peer. `candidates` are for `DirectTransport`. */
type Kind = 'homes' | 'candidates'

/** The members that were last on this node's network, and that network's router. */
export interface LocalMembers {
  members: PeerKey[]
  router?: string
}

/** All addresses are `host:port`. */
interface File extends Record<Kind, Record<PeerKey, string[]>> {
  format: 1
  /** The DHT that `nodes` and `homes` belong to, as the value of `--dht`. */
  dht: string
  nodes: string[]
  local?: LocalMembers
}

/** DHT nodes and the last addresses of peers. Everything here is only a hint, so a lost or damaged file does no harm. */
export class DiscoveryCache {
  #file: File = { format: 1, dht: 'none', nodes: [], homes: {}, candidates: {} }
  #storage: { path: string; log: Logger } | undefined
  #due: { timer: ReturnType<typeof setTimeout>; delayMs: number } | undefined
  #writing: Promise<void> = Promise.resolve()

  /** A cache that is kept in a file. One from the constructor is only in memory. */
  static async open(path: string, log: Logger): Promise<DiscoveryCache> {
    const cache = new DiscoveryCache()
    cache.#storage = { path, log }
    try {
      const text = await readPrivateFile(path)
      if (text !== undefined) cache.#file = parseFile(text)
    } catch (error) {
      log.warn('the remembered DHT nodes are ignored', { path, error: (error as Error).message })
    }
    return cache
  }

  /** Forgets the nodes of any other DHT. */
  useDht(dht: Dht): void {
    const text = formatDht(dht)
    if (text !== this.#file.dht) this.#file = { ...this.#file, dht: text, nodes: [], homes: {} }
  }

  get nodes(): Endpoint[] {
    return this.#file.nodes.map((text) => parseEndpoint(text))
  }

  /** These nodes have answered a search. They replace the stored ones unless half of them are known already. */
  nodesFound(found: readonly Endpoint[]): void {
    const { dht, nodes: before } = this.#file
    const nodes = found.slice(0, maxNodes).map(formatEndpoint)
    if (dht === 'none' || nodes.filter((node) => before.includes(node)).length * 2 >= nodes.length) return
    this.#file.nodes = nodes
    this.#writeWithin(before.length < 3 && nodes.length > before.length ? 'missing' : 'changed')
  }

  get local(): LocalMembers {
    return this.#file.local ?? { members: [] }
  }

  setLocal(local: LocalMembers): void {
    if (Bun.deepEquals(local, this.local)) return
    this.#file.local = local
    this.#writeWithin('missing')
  }

  get(kind: Kind, peer: PeerKey): Endpoint[] {
    return this.#file[kind][peer]?.map((text) => parseEndpoint(text)) ?? []
  }

  set(kind: Kind, peer: PeerKey, endpoints: readonly Endpoint[]): void {
    // Without a DHT, a peer's home is computed from the list of rendezvous.
    if (kind === 'homes' && this.#file.dht === 'none') return
    const byPeer = this.#file[kind]
    const before = byPeer[peer]
    const texts = endpoints.slice(0, maxPerPeer).map(formatEndpoint).filter(isAddress)
    if (texts.length === 0 || `${texts}` === `${before}`) return
    if (before === undefined && Object.keys(byPeer).length >= maxPeers) return
    byPeer[peer] = texts
    this.#writeWithin(before === undefined ? 'missing' : 'changed')
  }

  /** Forgets all other peers. An empty map is ignored, because a store that has not caught up yet knows no peers. */
  keepPeers(peers: ReadonlyMap<PeerKey, unknown>): void {
    if (peers.size === 0) return
    for (const byPeer of [this.#file.homes, this.#file.candidates])
      for (const peer of Object.keys(byPeer)) if (!peers.has(peer)) delete byPeer[peer]
  }

  /** Writes what is pending. Nothing is written afterwards. */
  async close(): Promise<void> {
    if (this.#due !== undefined) this.#write()
    this.#storage = undefined
    await this.#writing
  }

  #writeWithin(urgency: keyof typeof writeDelayMs): void {
    const delayMs = writeDelayMs[urgency]
    if (this.#storage === undefined || (this.#due !== undefined && this.#due.delayMs <= delayMs)) return
    clearTimeout(this.#due?.timer)
    this.#due = { timer: setTimeout(() => this.#write(), delayMs).unref(), delayMs }
  }

  #write(): void {
    const { path, log } = this.#storage!
    clearTimeout(this.#due?.timer)
    this.#due = undefined
    // Writes are serialized because they use the same temporary file.
    this.#writing = this.#writing
      .then(() => writePrivateFile(path, `${JSON.stringify(this.#file)}\n`))
      .catch((error: Error) => {
        log.warn('the DHT nodes could not be saved', { error: error.message })
        this.#writeWithin('changed')
      })
  }
}

function isAddress(text: string): boolean {
  try {
    return isIP(parseEndpoint(text).host) !== 0
  } catch {
    return false
  }
}

/** Throws if the text has another shape. */
function parseFile(text: string): File {
  const { format, dht, nodes, homes, candidates, local } = JSON.parse(text) as File
  const lists = [nodes, ...Object.values(homes), ...Object.values(candidates)]
  if (format !== 1 || !lists.every((list) => list.every(isAddress))) throw new Error('the format is unknown')
  return { format, dht, nodes, homes, candidates, ...(Array.isArray(local?.members) && { local }) }
}
