import type { NoiseKeyPair } from '@hyperswarm/secret-stream'
import HyperDHT, { type Address, type Server } from 'hyperdht'
import type { DhtNode } from '../dht-node.ts'
import { formatEndpoint } from '../endpoint.ts'
import { replaceAnnouncer } from '../internals/hyperdht.ts'
import { ClosestNodes } from './closest-nodes.ts'
import { type Placement, place } from './placement.ts'
import { Records } from './records.ts'

/** Some NATs forget a mapping after 30 s. */
const keepAliveMs = 25_000
/** 700 s. A DHT node keeps a record for at least 800 s. */
export const keepAlivesPerRenewal = 28
/** DHT nodes ignore a datagram of one byte, but it refreshes the NAT mapping. */
const keepAliveDatagram = Buffer.alloc(1)

interface Entry extends Placement {
  /** This node's address as the home saw it when the route was written. */
  peerAddress?: Address
}

interface AnnouncerOptions {
  keyPair: NoiseKeyPair
  /** Of 32 bytes each. */
  topics?: readonly Buffer[]
  rendezvous?: {
    readonly usable: Address[]
    /** If that is a rendezvous, asks it whether it has restarted and where it sees this node, and reports to `seenAt`. */
    check(address: Address): void
  }
  /** This node's outside address has changed. `newHost` is undefined if only the port has. */
  moved?(newHost: string | undefined): void
  /** A search has ended with these nodes. `isBack` if the search before it had found none. */
  searched?(closest: Address[], isBack: boolean): void
}

/**
 * Keeps a node reachable by its key and under its topics, with one exchange every 25 s. It takes the place of HyperDHT's
 * announcer, which pings three nodes every 3 s, and of Hyperswarm's, which writes to twenty nodes every 10 minutes.
 */
export class Announcer {
  /** The encoded record of this node, which HyperDHT's server hands out. */
  record: Buffer | undefined
  /** HyperDHT's server calls this. */
  readonly online = { notify() {} }
  readonly #node: DhtNode
  readonly #options: AnnouncerOptions
  readonly #target: Buffer
  readonly #records: Records
  readonly #closest: ClosestNodes
  #entries = new Map<string, Entry>()
  /** Nodes that have failed since the last keepalive. */
  readonly #failed = new Set<string>()
  #timer: ReturnType<typeof setInterval> | undefined
  #keepAlives = 0
  #isCutOff = false

  constructor(node: DhtNode, options: AnnouncerOptions) {
    this.#node = node
    this.#options = options
    this.#target = HyperDHT.hash(options.keyPair.publicKey)
    this.#records = new Records(node, options.keyPair)
    this.#closest = new ClosestNodes(node, this.#target, options.topics ?? [], () => this.#searched())
    node.once('close', () => this.stop())
  }

  /** Makes the server listen with this announcer. */
  async listen(server: Server): Promise<void> {
    replaceAnnouncer(server, this)
    await server.listen(this.#options.keyPair)
  }

  /** For the server's handshake: the nodes through which holes are punched. */
  get relays(): { relayAddress: Address; peerAddress: Address }[] {
    return this.#homes().flatMap(({ address, peerAddress }) =>
      peerAddress ? { relayAddress: address, peerAddress } : [],
    )
  }

  /** Where a handshake reaches this node. */
  get relayAddresses(): Address[] {
    const own = this.#node.remoteAddress()
    return [...(own === null ? [] : [own]), ...this.#homes().map(({ address }) => address)]
  }

  isRelay(address: Address): boolean {
    return this.#entries.get(formatEndpoint(address))?.isHome ?? false
  }

  start(): void {
    this.#timer = setInterval(() => this.keepAlive(), keepAliveMs).unref()
    this.#closest.search()
    this.update()
  }

  /** The records expire by themselves. */
  async stop(): Promise<void> {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  /** HyperDHT calls this whenever any interface changes, a pod's included. `SwarmNode` reports the relevant changes. */
  refresh(): void {}

  /** The records of a topic that is left out expire. */
  setTopics(topics: readonly Buffer[]): void {
    this.#closest.setTopics(topics)
    this.search()
  }

  /** Finds the closest nodes again, and moves the records there. */
  search(): void {
    if (this.#timer !== undefined) this.#closest.search()
  }

  /** Writes what is missing or outdated at every node in use. */
  renew(): void {
    for (const entry of this.#entries.values()) this.#visit(entry)
  }

  /** A rendezvous has begun to answer or has restarted. Without an address: the local network has changed. */
  found(address?: Address): void {
    if (this.#timer === undefined) return
    const entry = address && this.#entries.get(formatEndpoint(address))
    if (entry !== undefined) this.#visit(entry)
    else if (address === undefined) this.renew()
    this.#failed.clear()
    this.update()
    this.#closest.search()
  }

  /** A DHT node has reported this node's outside address. */
  seenAt(address: Address, seen: Address): void {
    const before = this.#entries.get(formatEndpoint(address))?.peerAddress
    if (before !== undefined && formatEndpoint(before) !== formatEndpoint(seen)) this.renew()
  }

  /** Asks the homes where they see this node. */
  checkAddress(): void {
    for (const { address } of this.#homes()) this.#check(address)
  }

  /** Chooses the nodes again, and announces at those that are new. */
  update(): void {
    if (this.#timer === undefined) return
    const works = (address: Address) => !this.#failed.has(formatEndpoint(address))
    const { toKey: closest, topics, isLarge } = this.#closest
    const rendezvous = this.#options.rendezvous?.usable.filter(works) ?? []
    const { publicKey } = this.#options.keyPair
    const before = this.#entries
    this.#entries = place({ publicKey, rendezvous, closest, topics, isLarge, isPublic: !this.#node.firewalled })
    for (const [name, entry] of this.#entries) {
      const old = before.get(name)
      if (old?.isHome === entry.isHome && Bun.deepEquals(old.topics, entry.topics)) this.#entries.set(name, old)
      else this.#visit(entry)
    }
    for (const { address, isHome } of before.values()) {
      if (isHome && !this.isRelay(address) && works(address)) this.#withdraw(address)
    }
  }

  /** A node has not answered. */
  lost(address: Address): void {
    this.#failed.add(formatEndpoint(address))
    this.#closest.forget(address.host)
    this.update()
  }

  /** Runs every 25 s. The homes take turns: one is asked for a response, and the other only gets a datagram. */
  keepAlive(): void {
    const turn = ++this.#keepAlives
    const homes = this.#homes()
    if (turn % keepAlivesPerRenewal === 0) {
      this.#closest.resetBackoff()
      this.renew()
    } else {
      for (const [index, { address }] of homes.entries()) {
        if (index === turn % homes.length) this.#check(address)
        else if (this.#node.firewalled) this.#node.socket.trySend(keepAliveDatagram, address.port, address.host)
      }
    }
    if (this.#failed.size === 0) return
    this.#failed.clear()
    this.update()
  }

  #searched(): void {
    const { toKey } = this.#closest
    this.update()
    this.#options.searched?.(toKey, this.#isCutOff && toKey.length > 0)
    this.#isCutOff = toKey.length === 0
  }

  #homes(): Entry[] {
    return [...this.#entries.values()].filter(({ isHome }) => isHome)
  }

  async #check(address: Address): Promise<void> {
    const { rendezvous } = this.#options
    const name = formatEndpoint(address)
    if (rendezvous?.usable.some((one) => formatEndpoint(one) === name)) return rendezvous.check(address)
    if (!this.#node.firewalled) return
    const reply = await this.#node.ping(address).catch(() => undefined)
    // A node that has no id has restarted, and stores nothing for a while.
    if (reply?.from.id) this.seenAt(address, reply.to)
    else this.lost(address)
  }

  async #visit(entry: Entry): Promise<void> {
    try {
      const reply = await this.#records.read(this.#target, entry.address)
      if (this.#entries.get(formatEndpoint(entry.address)) !== entry) return
      const writes = entry.topics.map((topic) => this.#records.write(topic, reply, this.relayAddresses))
      const before = entry.peerAddress
      const isElsewhere = before === undefined || formatEndpoint(before) !== formatEndpoint(reply.to)
      if (entry.isHome && (isElsewhere || reply.value === null)) {
        entry.peerAddress = reply.to
        writes.push(this.#records.write(this.#target, reply, []))
      }
      await Promise.all(writes)
      if (before !== undefined && isElsewhere)
        this.#options.moved?.(before.host === reply.to.host ? undefined : reply.to.host)
    } catch {
      // Another node takes its place.
      this.lost(entry.address)
      this.#options.rendezvous?.check(entry.address)
    }
  }

  /** The NAT will close the path from a former home, and a dial through it would wait in vain. */
  async #withdraw(address: Address): Promise<void> {
    try {
      const reply = await this.#records.read(this.#target, address)
      if (reply.value !== null && !this.isRelay(address)) await this.#records.remove(this.#target, reply)
    } catch {
      // The record expires by itself.
    }
  }
}
