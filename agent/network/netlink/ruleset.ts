import { ENOBUFS, SystemCallError } from './libc.ts'
import { decodeAttributes, type Message, readText, readUint32BigEndian } from './message.ts'
import { families, NetlinkSocket } from './socket.ts'

const nftablesSubsystem = 10
const messageKinds = { newGeneration: 15, getGeneration: 16 }
const generationId = 1
export const nftablesGroup = 7
const receiveBufferBytes = 1024 * 1024

/** Since the last look; also true when it cannot be known. */
export interface ForeignChanges {
  /** Those of the watched tables that were changed. */
  tables: readonly string[]
  /** Anything at all. */
  any: boolean
}

/**
 * Tells changes of some nftables tables by others from those of one's own. The kernel numbers the generations of all
 * rules of a network namespace and sends each transaction's changes followed by its generation.
 */
export class RulesetWatch {
  readonly #events = new NetlinkSocket(families.netfilter)
  readonly #requests = new NetlinkSocket(families.netfilter)
  readonly #tables: readonly string[]
  /** Generations made by `own` that are newer than `#seen`. */
  readonly #own = new Set<number>()
  /** All generations up to this one are accounted for. */
  #seen: number
  /** Watched tables that the transaction changes whose messages come in. */
  readonly #touched = new Set<string>()
  /** Of a change since the last look. */
  #isForeign = false

  constructor(tables: readonly string[]) {
    this.#tables = tables
    this.#events.join(nftablesGroup, receiveBufferBytes)
    this.#seen = this.generation()
  }

  /** The number of the newest generation. */
  generation(): number {
    return readGeneration(this.#requests)
  }

  /**
   * Runs a transaction of one's own. When others make one in the meantime both count as foreign: one needless repair,
   * never a missed one.
   */
  async own<T>(action: () => Promise<T>): Promise<T> {
    const before = this.generation()
    try {
      return await action()
    } finally {
      const after = this.generation()
      if (after === before + 1) this.#own.add(after)
    }
  }

  changes(): ForeignChanges {
    const changed = new Set<string>()
    this.#isForeign = false
    try {
      for (const message of this.#events.poll()) for (const table of this.#take(message)) changed.add(table)
    } catch (error) {
      if (!(error instanceof SystemCallError) || error.errno !== ENOBUFS) throw error
      if (this.#skipLost()) for (const table of this.#tables) changed.add(table)
    }
    for (const generation of this.#own) if (generation <= this.#seen) this.#own.delete(generation)
    return { tables: [...changed], any: changed.size > 0 || this.#isForeign }
  }

  /** Events were lost, as after a large transaction of one's own: harmless if there were no other ones. */
  #skipLost(): boolean {
    this.#touched.clear()
    const newest = this.generation()
    let changed = false
    for (let generation = this.#seen + 1; generation <= newest && !changed; generation++)
      changed = !this.#own.has(generation)
    this.#seen = newest
    return changed
  }

  close(): void {
    this.#events.close()
    this.#requests.close()
  }

  /** The watched tables that somebody else changed, once all of his transaction is known. */
  #take(message: Message): string[] {
    if ((message.type & 0xff) !== messageKinds.newGeneration) {
      // Every object of nftables names its table in attribute 1.
      const attribute = decodeAttributes(message.body.subarray(4)).get(1)
      const table = attribute && readText(attribute)
      if (table !== undefined && this.#tables.includes(table)) this.#touched.add(table)
      return []
    }
    const generation = generationOf(message)
    const isForeign = !this.#own.has(generation)
    if (isForeign) this.#isForeign = true
    const changed = isForeign ? [...this.#touched] : []
    this.#touched.clear()
    this.#seen = Math.max(this.#seen, generation)
    return changed
  }
}

/** The number of the ruleset's newest generation. */
export function readGeneration(netfilter: NetlinkSocket): number {
  const type = (nftablesSubsystem << 8) | messageKinds.getGeneration
  const [answer] = netfilter.request('nftables generation', type, 0, Uint8Array.of(0, 0, 0, 0))
  return generationOf(answer!)
}

const generationOf = (message: Message): number =>
  readUint32BigEndian(decodeAttributes(message.body.subarray(4)).get(generationId)!)
