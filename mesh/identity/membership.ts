import { randomBytes } from 'node:crypto'
import b4a from 'b4a'
import type { Clock } from '../clock/clock.ts'
import { Signal } from '../concurrency/signal.ts'
import type { PeerAddresses, PeerKey } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import { PrefixMirror } from '../store/prefix-mirror.ts'
import { type Change, type Entry, type Precondition, type Store, StoreError, type StoreEvent } from '../store/store.ts'
import type { KeyProgress } from './keys/rotation-record.ts'
import {
  type DesiredVoters,
  decodeRecord,
  encodeRecord,
  type Member,
  type MemberAddresses,
  type MemberDiscovery,
  type MemberSites,
  stateKeys,
  type TokenRecord,
} from './member.ts'
import type { FormerMember } from './rejoin/former-member.ts'
import type { RemovalNotice } from './removal/notice.ts'

interface MembershipOptions {
  store: Store
  /** Who writes, in the history. */
  peer: string
  clock: Clock
  log: Logger
}

/** What one attempt of a change found: writes to be made together, or a value when there is nothing to write. */
export type Attempt<T> = { changes: Change[]; preconditions: Precondition[]; value: T } | { value: T }

/** The part of the membership that an edge node knows too. */
export type NodeDirectory = Pick<Membership, 'members' | 'nodes' | 'node' | 'nodeNamed' | 'addresses' | 'onChange'>

/** The nodes in the order of their numbers. */
interface Directory {
  members: Member[]
  edges: Member[]
  nodes: Member[]
  byName: Map<string, Member>
}

/** Attempts of a change whose preconditions did not hold, each on fresh state. */
const maxAttempts = 8

/** Members, tokens and addresses as this node's state has them, followed as they change. */
export class Membership {
  readonly #options: MembershipOptions
  readonly #origin: string
  readonly #watchers = new Set<() => void>()
  #entries = new Map<string, Entry>()
  /** Periodic checks read all members, so each record is decoded once and shared. */
  readonly #decoded = new WeakMap<Entry, unknown>()
  #sorted: Directory | undefined
  #counter = 0
  #isStopped = false
  #follower: PrefixMirror | undefined

  private constructor(options: MembershipOptions) {
    this.#options = options
    this.#origin = `membership ${options.peer} ${randomBytes(8).toString('hex')}`
  }

  static async open(options: MembershipOptions): Promise<Membership> {
    const membership = new Membership(options)
    membership.#follower = await PrefixMirror.start({
      store: options.store,
      prefix: stateKeys.all,
      load: () => membership.#load(),
      apply: (events, revision) => membership.#apply(events, revision),
      failed: ({ message }) =>
        options.log.warn('the membership watch failed; listing the members again', { error: message }),
    })
    return membership
  }

  /** The full peers. `member` and `named` also find only those. */
  get members(): Member[] {
    return [...this.#directory.members]
  }

  get edges(): Member[] {
    return [...this.#directory.edges]
  }

  /** Full peers and edge nodes. */
  get nodes(): Member[] {
    return [...this.#directory.nodes]
  }

  edge(key: PeerKey): Member | undefined {
    return this.#record<Member>(stateKeys.edge(key))
  }

  node(key: PeerKey): Member | undefined {
    return this.member(key) ?? this.edge(key)
  }

  nodeNamed(name: string): Member | undefined {
    return this.#directory.byName.get(name)
  }

  /** The records of the members from before a restore or recovery, including those that have returned. */
  get former(): FormerMember[] {
    return this.#records<FormerMember>(stateKeys.former).sort((a, b) => a.member.number - b.member.number)
  }

  /**
   * Former members that have neither returned nor been removed. They are not members, but may come back with their
   * disks, so their names and numbers are reserved.
   */
  get awaited(): Member[] {
    return this.former.flatMap(({ member, hasReturned }) =>
      hasReturned || this.nodeNamed(member.name) !== undefined ? [] : [member],
    )
  }

  awaitedNamed(name: string): Member | undefined {
    return this.awaited.find((node) => node.name === name)
  }

  /** The notices of removed and replaced nodes, the oldest first. */
  get removals(): RemovalNotice[] {
    return this.#records<RemovalNotice>(stateKeys.removals).sort((a, b) => a.removedMs - b.removedMs)
  }

  get tokens(): TokenRecord[] {
    return this.#records<TokenRecord>(stateKeys.tokens)
  }

  member(key: PeerKey): Member | undefined {
    return this.#record<Member>(stateKeys.member(key))
  }

  named(name: string): Member | undefined {
    return this.members.find((member) => member.name === name)
  }

  token(key: string): TokenRecord | undefined {
    return this.#record<TokenRecord>(stateKeys.token(key))
  }

  addresses(key: PeerKey): PeerAddresses {
    const found = this.#record<MemberAddresses>(stateKeys.addressesOf(key))
    return { udp: found?.udp ?? [], webSocket: found?.webSocket ?? [], ...(found?.mapped && { mapped: found.mapped }) }
  }

  finding(key: PeerKey): MemberDiscovery | undefined {
    return this.#record<MemberAddresses>(stateKeys.addressesOf(key))?.finding
  }

  /** Full peers and edge nodes that the leader has not seen for a while; see `Absence`. */
  get gone(): PeerKey[] {
    return [...this.#entries.keys()]
      .filter((key) => key.startsWith(stateKeys.gone))
      .map((key) => key.slice(stateKeys.gone.length))
  }

  /** Undefined: nobody has asked for a number. */
  get wantedVoters(): number | undefined {
    return this.#record<DesiredVoters>(stateKeys.voters)?.wanted
  }

  siteOf(key: PeerKey): { site?: string; isHome: boolean; zone?: string } {
    const record = this.#record<MemberSites>(stateKeys.sites)
    const site = record?.sites[key]
    return { site, isHome: site !== undefined && site === record?.home, zone: record?.zones?.[key] }
  }

  /** Stores the members' sites, if they have changed. */
  async setSites(sites: MemberSites['sites'], home: string | undefined, zones?: MemberSites['zones']): Promise<void> {
    await this.#publish(stateKeys.sites, { format: 1, sites, home, zones })
  }

  /** Whether the node is kept from links, votes and keys after a break-in, until an administrator admits it. */
  isQuarantined(key: PeerKey): boolean {
    return this.#entries.has(stateKeys.quarantineOf(key))
  }

  /** The full peers that are not quarantined. */
  get admitted(): Member[] {
    return this.members.filter(({ key }) => !this.isQuarantined(key))
  }

  /** The record under one of `stateKeys`. */
  read<T extends { format: 1 }>(key: string): T | undefined {
    return this.#record<T>(key)
  }

  /** The revision of a key as seen now, for preconditions; 0 when absent. */
  revisionOf(key: string): number {
    return this.#entries.get(key)?.revision ?? 0
  }

  /** Calls after every change, until the returned function is called. */
  onChange(changed: () => void): () => void {
    this.#watchers.add(changed)
    return () => this.#watchers.delete(changed)
  }

  /** Makes a change from what is there; tried again on fresh state when another one came in between. */
  async change<T>(message: string, attempt: () => Attempt<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      const found = attempt()
      if (!('changes' in found)) return found.value
      try {
        const { revision } = await this.#options.store.commit({
          id: { origin: this.#origin, counter: ++this.#counter },
          class: 'durable',
          author: { user: 'system:mesh', peer: this.#options.peer },
          message,
          preconditions: found.preconditions,
          changes: found.changes,
        })
        await this.#seen(revision)
        return found.value
      } catch (error) {
        const isStale = error instanceof StoreError && error.code === 'PreconditionFailed'
        if (!isStale || tries >= maxAttempts) throw error
        await this.#seen(this.#options.store.revision)
      }
    }
  }

  /** Says where this node may be reached and found, when that is something new. */
  async announce(self: PeerKey, { udp, webSocket, mapped }: PeerAddresses, finding: MemberDiscovery): Promise<void> {
    await this.#publish(stateKeys.addressesOf(self), { format: 1, udp, webSocket, mapped, finding })
  }

  async confirmKeys(self: PeerKey, progress: KeyProgress): Promise<void> {
    await this.#publish(stateKeys.keyProgressOf(self), progress)
  }

  /** Writes a record that can be derived again, and so needs no place in the history. */
  async #publish(key: string, record: MemberAddresses | MemberSites | KeyProgress): Promise<void> {
    const value = encodeRecord(record)
    const present = this.#entries.get(key)
    if (present !== undefined && b4a.equals(present.value, value)) return
    await this.#options.store.commit({
      id: { origin: this.#origin, counter: ++this.#counter },
      class: 'transient',
      author: { user: 'system:mesh', peer: this.#options.peer },
      preconditions: [],
      changes: [{ key, value }],
    })
  }

  stop(): void {
    this.#isStopped = true
    void this.#follower?.stop()
  }

  async #load(): Promise<number> {
    const { entries, revision } = await this.#options.store.list(stateKeys.all)
    this.#entries = new Map(entries.map((entry) => [entry.key, entry]))
    this.#revision = revision
    this.#changed()
    return revision
  }

  #revision = 0
  readonly #progress = new Signal()

  /** Resolves when changes up to the revision are seen here. */
  async #seen(revision: number): Promise<void> {
    while (this.#revision < revision && !this.#isStopped) {
      await this.#progress.next()
    }
  }

  #apply(events: readonly StoreEvent[], revision: number): void {
    for (const { key, value, revision: at, created } of events) {
      if (value === null) this.#entries.delete(key)
      else this.#entries.set(key, { key, value, revision: at, created })
    }
    this.#revision = revision
    if (events.length > 0) this.#changed()
    this.#progress.notify()
  }

  /** Built once for each change, because callers look up every node in turn. */
  get #directory(): Directory {
    if (this.#sorted !== undefined) return this.#sorted
    const sorted = (all: Member[]): Member[] => all.sort((a, b) => a.number - b.number)
    const [members, edges] = [sorted(this.#records(stateKeys.members)), sorted(this.#records(stateKeys.edges))]
    const nodes = sorted([...members, ...edges])
    this.#sorted = { members, edges, nodes, byName: new Map(nodes.toReversed().map((node) => [node.name, node])) }
    return this.#sorted
  }

  #changed(): void {
    this.#sorted = undefined
    for (const watcher of this.#watchers) watcher()
    this.#progress.notify()
  }

  #record<T extends { format: 1 }>(key: string): T | undefined {
    const entry = this.#entries.get(key)
    return entry && this.#decode<T>(entry)
  }

  #records<T extends { format: 1 }>(prefix: string): T[] {
    const found = [...this.#entries.values()].filter(({ key }) => key.startsWith(prefix))
    return found.flatMap((entry) => this.#decode<T>(entry) ?? [])
  }

  #decode<T extends { format: 1 }>(entry: Entry): T | undefined {
    if (!this.#decoded.has(entry)) this.#decoded.set(entry, Object.freeze(decodeRecord<T>(entry.value)))
    return this.#decoded.get(entry) as T | undefined
  }
}
