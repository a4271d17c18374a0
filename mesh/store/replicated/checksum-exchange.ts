import b4a from 'b4a'
import type { Channel, Links, PeerKey } from '../../link/links.ts'
import type { Logger } from '../../logger/logger.ts'
import { type Checkpoint, compareChecksums } from '../checksum.ts'

interface ChecksumExchangeOptions {
  links: Links
  /** Of the operations: only statements of the same one are compared. */
  generation: number
  leader(): PeerKey | null
  logger: Logger
  /** This node's state is another than that of most: it must not go on. */
  differs(reason: string): void
  /** Called after `differs` if a majority of the compared nodes, and so at least two peers, agree with each other. */
  outvoted?(): void
  /** Whether the peer's log is known to be another one, so that its checksums say nothing. */
  hasDiverged?(peer: PeerKey): boolean
}

/** What is said to peers; JSON. Fields only get added. */
interface Statement extends Checkpoint {
  format: 1
  generation: number
}

const keptPositions = 10
/** Outside the local network, one checkpoint in this many is compared. A difference does not go away by itself. */
const remoteShare = 8
/** An idle cluster has few checkpoints, so a checkpoint after such a pause is always compared. */
const pauseMs = 4 * 60_000

/** Tells peers this node's checkpoints and compares theirs, so that a state that went another way is noticed within minutes. */
export class ChecksumExchange {
  readonly #options: ChecksumExchangeOptions
  readonly #channels = new Set<Channel>()
  /** By position, then by peer; the newest positions. */
  readonly #stated = new Map<number, Map<PeerKey, number>>()
  readonly #own = new Map<number, number>()
  #disputedPosition = -1
  #reachedMs = performance.now()

  /** Before the links know any peer. */
  constructor(options: ChecksumExchangeOptions) {
    this.#options = options
    options.links.serve({
      name: 'checksum',
      priority: 'bulk',
      opened: (channel) => {
        this.#channels.add(channel)
        return {
          received: (message) => this.#received(channel.peer, message),
          closed: () => this.#channels.delete(channel),
        }
      },
    })
  }

  /** This node's own, from its store. */
  reached({ position, checksum }: Checkpoint): void {
    this.#own.set(position, checksum)
    forgetOldest(this.#own)
    const isAfterPause = performance.now() - this.#reachedMs > pauseMs
    this.#reachedMs = performance.now()
    // Every node selects the same checkpoints. A plain remainder could miss all positions of an idle cluster.
    const isForAll = isAfterPause || Math.imul(position, 0x9e3779b1) >>> 0 < 2 ** 32 / remoteShare
    const local = new Set(this.#options.links.status().flatMap(({ peer, isLocal }) => (isLocal ? [peer] : [])))
    this.#send({ position, checksum }, (peer) => isForAll || local.has(peer))
    this.#compare(position)
  }

  #send(checkpoint: Checkpoint, isFor: (peer: PeerKey) => boolean): void {
    const statement: Statement = { format: 1, generation: this.#options.generation, ...checkpoint }
    for (const channel of this.#channels) if (isFor(channel.peer)) channel.send(Buffer.from(JSON.stringify(statement)))
  }

  #received(peer: PeerKey, message: Uint8Array): void {
    const { format, generation, position, checksum } = JSON.parse(b4a.toString(message)) as Statement
    if (format !== 1 || generation !== this.#options.generation || this.#options.hasDiverged?.(peer)) return
    if (!Number.isSafeInteger(position) || !Number.isSafeInteger(checksum)) throw new Error('invalid checksum message')
    const stated = this.#stated.get(position) ?? new Map<PeerKey, number>()
    this.#stated.set(position, stated.set(peer, checksum))
    forgetOldest(this.#stated)
    this.#compare(position)
  }

  #compare(position: number): void {
    const checksum = this.#own.get(position)
    const others = this.#stated.get(position)
    if (checksum === undefined || others === undefined) return
    const { links, leader, logger, differs } = this.#options
    const differing = [...others].filter(([, other]) => other !== checksum).map(([peer]) => peer)
    if (differing.length === 0) return
    // The two servers of a site need a third checksum. A remote peer sees the difference too, and responds in the same way.
    if (position > this.#disputedPosition) {
      this.#disputedPosition = position
      this.#send({ position, checksum }, () => true)
    }
    if (compareChecksums({ id: links.self, checksum }, others, leader()) === 'agrees') {
      logger.error("the state of peers differs from this node's state", { position, peers: differing.join(' ') })
      return
    }
    differs(
      `after ${position} operations this node's state differs from that of ${differing.length} peers, so the node stops; empty its view and operations directories and start it again to copy the state from a peer`,
    )
    // A tie does not show which side is right, and a repair could then spread the damage.
    const sides = [...Map.groupBy([checksum, ...others.values()], (value) => value).values()]
    if (sides.some(({ length }) => 2 * length > others.size + 1)) this.#options.outvoted?.()
  }
}

/** In the order of their first statement. */
function forgetOldest(map: Map<number, unknown>): void {
  for (const position of map.keys()) {
    if (map.size <= keptPositions) return
    map.delete(position)
  }
}
