import type { Client } from '../../../../../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../../../../../api/local/local-api.ts'
import type { Attributes } from '../../../../../../api/object/access-attributes.ts'
import { autonomyLabel } from '../../../../../../api/object/site.ts'
import { configmaps, namespaces } from '../../../../../../api/schema/generated/resources.ts'
import type { Deployment } from '../../../../../../api/schema/generated/types/apps-v1.ts'
import type { BranchRules, Journal, JournalRecord } from '../../../../../../mesh/branch/branch-rules.ts'
import { silentLogger } from '../../../../../../mesh/logger/logger.ts'
import type { Committed, Store, Transaction } from '../../../../../../mesh/store/store.ts'
import { MemoryStore } from '../../../../../../mesh/store/test/memory.ts'
import { VirtualTime } from '../../../../../control/test/virtual-time.ts'
import { conflictPrefix, type StoredConflict } from '../../shared/conflict.ts'
import { branchRules } from '../branch-rules.ts'
import { readConflict } from '../stored-conflict.ts'
import { personClient } from './person.ts'

export interface Opening {
  api: LocalApi
  journal: Journal
  /** Acts as alice, of the group `staff`. */
  client: Client
}

/** Main and openings of a branch, as real APIs over stores in memory, in virtual time. The namespace `shop` is autonomous. */
export class TwoSides {
  readonly time: VirtualTime
  readonly store: MemoryStore
  api!: LocalApi
  /** Acts as bob, on main. */
  client!: Client
  rules!: BranchRules
  allows = ({ user }: Attributes): boolean => user.groups.includes('staff')
  /** Every commit of a merge goes through it. */
  line = (_: Transaction, commit: () => Promise<Committed>): Promise<Committed> => commit()
  readonly removed = new Set<string>()
  /** Certificate IDs. */
  readonly revoked = new Set<string | undefined>()
  readonly dead = new Set<string>()
  readonly reachable = new Set<string>()
  readonly running: { stop(): Promise<void> }[] = []
  /** The longest time in which a merge reported no progress. */
  longestSilenceMs = 0
  #openings = 0

  private constructor(seed: number) {
    this.time = new VirtualTime(seed)
    this.store = new MemoryStore({ clock: this.time })
    const commit = this.store.commit.bind(this.store)
    this.store.commit = (transaction) =>
      transaction.changes[0]?.key.startsWith('branch/')
        ? this.line(transaction, () => commit(transaction))
        : commit(transaction)
  }

  static async start(seed = 1): Promise<TwoSides> {
    const sides = new TwoSides(seed)
    sides.api = await sides.#serve(sides.store)
    sides.client = sides.api.client('bob')
    await sides.client.resource(namespaces).create({ metadata: { name: 'shop', labels: { [autonomyLabel]: 'site' } } })
    sides.rules = branchRules({
      registry: sides.api.registry,
      authorizer: { authorize: (request) => ({ allowed: sides.allows(request), reason: '' }) },
      checkCredential: async ({ id }) => (sides.revoked.has(id) ? 'revoked' : undefined),
      siteName: () => 'leeds',
      isMember: (key) => !sides.removed.has(key),
      isDead: (name) => sides.dead.has(name),
      isReachable: (name) => sides.reachable.has(name),
    })
    return sides
  }

  /** Opens a branch on main's current state and these earlier openings. */
  async open(...earlier: Pick<Opening, 'journal'>[]): Promise<Opening> {
    const number = ++this.#openings
    const store = new MemoryStore({ clock: this.time, firstRevision: 2 ** 52 + number * 2 ** 30 })
    const state = this.rules.replay(
      (await this.store.list('')).entries,
      earlier.map(({ journal }) => journal),
    )
    for (const [key, value] of state) await put(store, key, value)
    const records: JournalRecord[] = []
    const commit = store.commit.bind(store)
    store.commit = async (transaction) => {
      const committed = await commit(transaction)
      const record = this.rules.record(transaction, (key) => state.get(key))
      if (record) records.push({ ...committed, data: record.data })
      for (const { key, value } of transaction.changes) value ? state.set(key, value) : state.delete(key)
      return committed
    }
    const api = await this.#serve(store)
    const client = personClient(api, { name: 'alice', groups: ['staff'], credential: { name: 'alice', id: 'a1' } })
    return { api, client, journal: { id: `journal-${number}`, primary: 'primary', records } }
  }

  async merge(...openings: Pick<Opening, 'journal'>[]): Promise<void> {
    let lastMs = this.time.nowMs()
    await this.rules.merge(
      openings.map(({ journal }) => journal),
      new AbortController().signal,
      () => {
        this.longestSilenceMs = Math.max(this.longestSilenceMs, this.time.nowMs() - lastMs)
        lastMs = this.time.nowMs()
      },
    )
  }

  async keys(prefix: string): Promise<string[]> {
    return (await this.store.list(prefix)).entries.map(({ key }) => key.slice(prefix.length))
  }

  async conflicts(): Promise<StoredConflict[]> {
    return await Promise.all(
      (await this.keys(conflictPrefix)).map(async (name) => (await readConflict(this.store, name))!),
    )
  }

  async reasons(): Promise<string[]> {
    return (await this.conflicts()).map(({ target, reason }) => `${target.name}: ${reason}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of this.running.toReversed()) await one.stop()
    this.time.restore()
  }

  async #serve(store: MemoryStore): Promise<LocalApi> {
    const api = await startLocalApi({ store, clock: this.time, log: silentLogger, peer: 'peer' })
    this.running.push(api)
    return api
  }
}

export async function put(store: Store, key: string, value: Uint8Array | null): Promise<void> {
  const head = { id: { origin: 'test', counter: store.revision }, author: { user: 'test', peer: '' } }
  await store.commit({ ...head, class: 'durable', preconditions: [], changes: [{ key, value }] })
}

export const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

type Side = { client: Client }

export const createMap = ({ client }: Side, name: string, data: Record<string, string> = {}) =>
  client.resource(configmaps, 'shop').create({ metadata: { name }, data })
export const patchMap = ({ client }: Side, name: string, data: Record<string, string | null>) =>
  client.resource(configmaps, 'shop').patch(name, { data }, { type: 'merge' })
export const dataOf = async ({ client }: Side, name: string) =>
  (await client.resource(configmaps, 'shop').get(name)).data ?? {}

/** A Deployment that uses the ConfigMap `prices`. */
export function deployment(name: string, replicas: number): Deployment {
  const labels = { app: name }
  const containers = [{ name: 'main', image: 'web:1', envFrom: [{ configMapRef: { name: 'prices' } }] }]
  const template = { metadata: { labels }, spec: { containers } }
  return { metadata: { name }, spec: { replicas, selector: { matchLabels: labels }, template } }
}
