import { keyPair } from 'hypercore-crypto'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { PrefixMirror } from '../../../../../mesh/store/prefix-mirror.ts'
import { type Change, type Store, StoreError } from '../../../../../mesh/store/store.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { followKeys, type KeyWriter, keyWriter } from '../../../../framework/state/store-keys.ts'
import { ticketOf } from '../protocol/relay.ts'
import { profileKeys } from './state.ts'

/** Stored as JSON under the client's public Noise key. Fields may be added. */
export interface ProfileRecord {
  /** The ID of the only certificate that is accepted with this key. */
  id: string
  user: string
  expiresMs: number
  /** Whether all clients that have used the profile lack a DHT. Absent until the first one connects. */
  lacksDht?: boolean
}

const { prefix } = profileKeys
const maxProfiles = 1000
/** An expired profile is kept for a while, so that its user is told why it no longer works. */
const retentionMs = 30 * 24 * 3600_000

/** The keys whose handshakes the nodes answer. */
export class Profiles {
  readonly byKey = new Map<string, ProfileRecord>()
  /** Each profile's key, by the key with which a rendezvous dials for it. */
  readonly byRelayKey = new Map<string, string>()
  #mirror: PrefixMirror | undefined

  private constructor(private readonly write: KeyWriter) {}

  static async open(store: Store, nodeName: string, log: Logger, changed?: () => void): Promise<Profiles> {
    const profiles = new Profiles(keyWriter(profileKeys, store, nodeName))
    profiles.#mirror = await followKeys(prefix, { store, log }, (changes, isAll) => {
      if (isAll) for (const map of [profiles.byKey, profiles.byRelayKey]) map.clear()
      profiles.#apply(changes)
      changed?.()
    })
    return profiles
  }

  async add(key: string, record: ProfileRecord, lifetimeMs: number): Promise<void> {
    if (this.byKey.size >= maxProfiles)
      throw new AdminRefusal(`the cluster has ${maxProfiles} profiles: remove some with skein connect remove`)
    await this.#put(`add a profile for ${record.user}`, key, record, lifetimeMs)
  }

  /** Whether a user may look for the cluster in a DHT. A laptop can be taken anywhere, so its last place does not count. */
  needDht(nowMs: number): boolean {
    return this.byKey.values().some(({ expiresMs, lacksDht }) => expiresMs > nowMs && !lacksDht)
  }

  /** Writes at most twice for a profile: one client with a DHT decides it for good. */
  async noteClient(key: string, lacksDht: boolean, nowMs: number): Promise<void> {
    const record = this.byKey.get(key)
    if (record === undefined || record.lacksDht === false || record.lacksDht === lacksDht) return
    await this.#put(`record the client of ${record.user}`, key, { ...record, lacksDht }, record.expiresMs - nowMs)
  }

  async remove(id: string): Promise<void> {
    for (const [key, record] of [...this.byKey])
      if (record.id === id) await this.#commit(`remove a profile of ${record.user}`, { key: prefix + key, value: null })
  }

  async stop(): Promise<void> {
    await this.#mirror?.stop()
  }

  #put(message: string, key: string, record: ProfileRecord, lifetimeMs: number): Promise<void> {
    const value = Buffer.from(JSON.stringify(record))
    return this.#commit(message, { key: prefix + key, value, ttlMs: Math.round(lifetimeMs) + retentionMs })
  }

  async #commit(message: string, change: Change): Promise<void> {
    try {
      await this.write([change], { message })
    } catch (error) {
      if (!(error instanceof StoreError)) throw error
      throw new AdminRefusal(`the list of profiles cannot be changed now: ${error.message}`)
    }
  }

  #apply(changes: readonly { key: string; value?: Uint8Array | null }[]): void {
    for (const { key, value } of changes) {
      const own = key.slice(prefix.length)
      const relayKey = keyPair(ticketOf(Buffer.from(own, 'hex'))).publicKey.toString('hex')
      if (value) {
        this.byKey.set(own, JSON.parse(Buffer.from(value).toString()))
        this.byRelayKey.set(relayKey, own)
      } else {
        this.byKey.delete(own)
        this.byRelayKey.delete(relayKey)
      }
    }
  }
}
