import { RateLimit } from '../../../../../mesh/concurrency/rate-limit.ts'
import { Semaphore } from '../../../../../mesh/concurrency/semaphore.ts'
import type { Tunnel, Tunnels } from '../../../../../mesh/tunnel/tunnels.ts'
import type { HolderContext } from '../holder/plugin.ts'
import { streamPurpose } from './peer-rpc.ts'

/** What a node's transfers inside its site, or those to other sites, share. */
export interface Path {
  isRemote: boolean
  /** For volumes whose class sets no rate. */
  defaultLimit: RateLimit
  /** For streams without a parent, which take longest. Further ones wait. An incremental stream never waits behind them. */
  fullSlots: Semaphore
  incrementalSlots: Semaphore
}

const createPath = (isRemote: boolean, bytesPerSecond: number): Path => ({
  isRemote,
  defaultLimit: new RateLimit(() => bytesPerSecond),
  fullSlots: new Semaphore(2),
  incrementalSlots: new Semaphore(6),
})

/** The other holders, by node name. */
export class CopyNetwork {
  /** Their bytes count as `backups` in `skein network --traffic`. */
  readonly tunnels: Tunnels
  readonly #context: HolderContext
  readonly #local = createPath(false, 64 * 2 ** 20)
  readonly #remote = createPath(true, 2 * 2 ** 20)

  constructor(context: HolderContext) {
    this.#context = context
    this.tunnels = context.node.attribution.tunnels(context.peers.tunnels, 'backups')
  }

  pathTo(node: string): Path {
    return this.#context.siteOf(node) === this.#context.siteOf(this.#context.nodeName) ? this.#local : this.#remote
  }

  /** A tunnel for one stream. It takes the storage network if the two nodes have one. */
  async openStream(node: string): Promise<Tunnel> {
    const connection = await this.#context.storageNetwork?.connect(node)
    return connection?.session.open() ?? this.tunnels.open(this.keyOf(node), { purpose: streamPurpose })
  }

  keyOf(node: string): string {
    const member = this.#context.peers.members().find(({ name }) => name === node)
    if (!member) throw new Error(`${node} is not a member of the cluster`)
    return member.key
  }

  nameOf(peer: string): string {
    const member = this.#context.peers.members().find(({ key }) => key === peer)
    if (!member) throw new Error('the sender is not a member of the cluster')
    return member.name
  }
}
