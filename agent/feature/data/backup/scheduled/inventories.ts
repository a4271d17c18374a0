import type { PeerKey } from '../../../../../mesh/link/links.ts'
import { linkedMembers, type Peer, type Peers } from '../../../../framework/peer-rpc.ts'
import { inventoryCall, newSnapshotCall, type SnapshotInventory, type SnapshotNews } from './peer-rpc.ts'
import { copiesWanted } from './plan.ts'

const holdsAny = ({ own, destinations }: SnapshotInventory): boolean => own.length + destinations.length > 0

/**
 * What this node knows of the other nodes' snapshots. Each call to another site opens a link, so inventories are
 * cached, and the node that takes a snapshot distributes them. Only the first keeper asks every node. Other nodes ask
 * the members in order until they know the keepers.
 */
export class Inventories {
  readonly #peers: Peers
  readonly #own: (afresh?: boolean) => Promise<SnapshotInventory>
  /** By node name. */
  readonly #known = new Map<string, SnapshotInventory>()
  /** Nodes to ask next time, even if they are not keepers. */
  readonly #outdated = new Set<string>()

  constructor(peers: Peers, own: (afresh?: boolean) => Promise<SnapshotInventory>) {
    this.#peers = peers
    this.#own = own
  }

  /** The inventories by member number, including this node's. A node that does not respond is left out, and the next takes its place. */
  async current(): Promise<SnapshotInventory[]> {
    const linked = linkedMembers(this.#peers)
    for (const name of this.#known.keys()) {
      if (!linked.some((peer) => peer.name === name)) this.#outdate(name)
    }
    const own = await this.#own()
    // So that `expire` counts this node among the keepers.
    this.#learn([own])
    const failed = new Set<Peer>()
    for (;;) {
      const candidates = linked.filter((peer) => !failed.has(peer))
      const inventoryOf = ({ name }: Peer) => (name === own.node ? own : this.#known.get(name))
      const keepers = candidates.filter((peer) => inventoryOf(peer)?.hasRoom !== false).slice(0, copiesWanted)
      const isWanted = (peer: Peer) =>
        keepers[0]?.name === own.node || keepers.includes(peer) || this.#outdated.has(peer.name)
      const missing = candidates.filter((peer) => isWanted(peer) && inventoryOf(peer) === undefined)
      if (missing.length === 0) return candidates.flatMap((peer) => inventoryOf(peer) ?? [])
      await Promise.all(missing.map((peer) => this.#ask(peer).catch(() => failed.add(peer))))
    }
  }

  /** Asks every linked node, and has the destinations listed again. */
  async fromAll(): Promise<SnapshotInventory[]> {
    const results = await inventoryCall.askAll(this.#peers, { afresh: true }, () => this.#own(true))
    const all = results.flatMap((result) => (result.error === undefined ? result.response : []))
    this.#learn(all)
    return all
  }

  /** Makes `current` ask the keepers and the nodes that hold snapshots again. */
  expire(): void {
    const all = linkedMembers(this.#peers).flatMap(({ name }) => this.#known.get(name) ?? [])
    for (const { node } of relevant(all)) this.#outdate(node)
  }

  /** Sends the inventories to all linked nodes, which fetch what they lack and respond with their own. */
  async announce(): Promise<void> {
    const inventories = relevant(await this.current())
    for (const result of await newSnapshotCall.askAll(this.#peers, { inventories })) {
      if (result.error === undefined) this.#learn([result.response])
      else this.#outdate(result.peer.name)
    }
  }

  /** Takes in another node's `announce`. */
  received({ inventories }: SnapshotNews, from: PeerKey): void {
    this.expire()
    const sender = this.#peers.members().find(({ key }) => key === from)
    if (sender !== undefined) {
      this.#known.delete(sender.name)
      this.#outdated.add(sender.name)
    }
    this.#learn(inventories)
  }

  async #ask({ key, name }: Peer): Promise<void> {
    this.#learn([{ ...(await inventoryCall.ask(this.#peers.tunnels, key, {})), node: name }])
  }

  #learn(inventories: readonly SnapshotInventory[]): void {
    for (const inventory of inventories) {
      this.#known.set(inventory.node, inventory)
      this.#outdated.delete(inventory.node)
    }
  }

  #outdate(name: string): void {
    const inventory = this.#known.get(name)
    if (inventory !== undefined && holdsAny(inventory)) this.#outdated.add(name)
    this.#known.delete(name)
  }
}

/** The inventories that decide a plan: those up to the last keeper, and those with snapshots or destinations. */
function relevant(all: readonly SnapshotInventory[]): SnapshotInventory[] {
  const lastKeeper = all.filter(({ hasRoom }) => hasRoom)[copiesWanted - 1]
  const count = lastKeeper === undefined ? all.length : all.indexOf(lastKeeper) + 1
  return all.filter((inventory, rank) => rank < count || holdsAny(inventory))
}
