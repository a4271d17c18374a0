import type { Address } from 'hyperdht'
import { Backoff } from '../../clock/backoff.ts'
import type { DhtNode } from '../dht-node.ts'
import { clearRoutingTable } from '../internals/dht-rpc.ts'

/** Kademlia's k: a search ends at the 20 nodes closest to its target. In a smaller DHT it visits every node. */
const searchWidth = 20
/** A search of a large DHT costs some 10 kB. */
const searchEveryMs = 6 * 3600_000
/** While no node is left. */
const whileEmpty = { firstMs: 5000, maxMs: 60_000 }
/** After nodes were lost: one that answers searches but refuses announcements is found again each time. */
const afterLoss = { firstMs: 5000, maxMs: 3600_000, factor: 3 }

/** The DHT nodes closest to this node's key and to its topics. The searches also keep the routing table filled. */
export class ClosestNodes {
  topics = new Map<Buffer, Address[]>()
  readonly #node: DhtNode
  readonly #target: Buffer
  readonly #changed: () => void
  readonly #whileEmpty = new Backoff(whileEmpty)
  readonly #afterLoss = new Backoff(afterLoss)
  #found: Address[] = []
  /** Hosts that have failed since the last search. */
  readonly #lost = new Set<string>()
  #timer: ReturnType<typeof setTimeout> | undefined
  #isRepairDue = false
  #isSearching = false
  #isWanted = false

  constructor(node: DhtNode, target: Buffer, topics: readonly Buffer[], changed: () => void) {
    this.#node = node
    this.#target = target
    this.setTopics(topics)
    this.#changed = changed
    node.once('close', () => clearTimeout(this.#timer))
  }

  /** Closest first. */
  get toKey(): Address[] {
    return this.#found.filter(({ host }) => !this.#lost.has(host))
  }

  /** A search does not visit every node. */
  get isLarge(): boolean {
    return this.#found.length >= searchWidth
  }

  /** A new topic has no nodes until the next search. */
  setTopics(topics: readonly Buffer[]): void {
    this.topics = new Map(topics.map((topic) => [topic, this.topics.get(topic) ?? []]))
  }

  /** Searches at once, or again after the search that is under way. */
  async search(): Promise<void> {
    this.#isWanted = true
    if (this.#isSearching) return
    this.#isSearching = true
    while (this.#isWanted && !this.#node.destroyed) {
      this.#isWanted = false
      await this.#searchOnce()
    }
    this.#isSearching = false
  }

  /** A node of that host has failed. */
  forget(host: string): void {
    this.#lost.add(host)
    for (const [topic, nodes] of this.topics) {
      const others = nodes.filter((node) => node.host !== host)
      this.topics.set(topic, others)
    }
    const fewest = Math.min(this.toKey.length, ...[...this.topics.values()].map(({ length }) => length))
    if (this.toKey.length === 0 && this.#found.length > 0) {
      this.#found = []
      this.#searchAfter(this.#whileEmpty.nextMs())
    }
    if (this.#isRepairDue || fewest * 2 >= this.#found.length) return
    this.#isRepairDue = true
    this.#searchAfter(this.#afterLoss.nextMs())
  }

  /** The announcements have lasted, so the next loss is a new problem. */
  resetBackoff(): void {
    if (!this.#isRepairDue) this.#afterLoss.reset()
    if (this.#found.length > 0) this.#whileEmpty.reset()
  }

  async #searchOnce(): Promise<void> {
    let found = await this.#find(this.#target)
    if (found.length === 0 && !this.#node.destroyed) {
      // Otherwise each later search would wait for 20 more entries of the table.
      clearRoutingTable(this.#node)
      if (await this.#node.bootstrapping?.first()) found = await this.#find(this.#target)
    }
    // `setTopics` may replace the map meanwhile.
    const { topics } = this
    for (const topic of topics.keys()) {
      topics.set(topic, found.length >= searchWidth ? await this.#find(topic) : found)
    }
    if (this.#node.destroyed) return
    this.#found = found
    this.#lost.clear()
    this.#isRepairDue = false
    this.#searchAfter(found.length > 0 ? searchEveryMs : this.#whileEmpty.nextMs())
    this.#changed()
  }

  async #find(target: Buffer): Promise<Address[]> {
    if (this.#node.destroyed) return []
    const query = this.#node.findPeer(target, { hash: false, retries: 2 })
    // A search that fails has found fewer nodes.
    await query.finished().catch(() => {})
    return query.closestNodes.map(({ host, port }) => ({ host, port }))
  }

  #searchAfter(delayMs: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.search(), delayMs).unref()
  }
}
