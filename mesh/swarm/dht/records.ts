import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import type HyperDHT from 'hyperdht'
import type { Address, Reply } from 'hyperdht'
import { announceAt, commands, unannounceAt } from '../internals/hyperdht.ts'

/** Reads and writes the records of one key at single DHT nodes. Each call rejects when the node fails or refuses. */
export class Records {
  readonly #node: HyperDHT
  readonly #keyPair: NoiseKeyPair

  constructor(node: HyperDHT, keyPair: NoiseKeyPair) {
    this.#node = node
    this.#keyPair = keyPair
  }

  /**
   * The reply has the route to `target`, if there is one, and the token for writing. Reading a route also extends its
   * lifetime (HyperDHT keeps routes in a cache of recently used entries).
   */
  async read(target: Buffer, address: Address): Promise<Reply> {
    const reply = await this.#node.request({ command: commands.findPeer, target }, address)
    if (reply.error !== 0 || reply.token === null || reply.from.id === null) throw new Error('it stores no records')
    return reply
  }

  async write(target: Buffer, reply: Reply, homes: Address[]): Promise<void> {
    const { error } = await announceAt(this.#node, this.#keyPair, target, reply, homes)
    if (error !== 0) throw new Error('it refused the record')
  }

  async remove(target: Buffer, reply: Reply): Promise<void> {
    await unannounceAt(this.#node, this.#keyPair, target, reply)
  }
}
