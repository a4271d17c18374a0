import type { Change, Store } from '../../../../mesh/store/store.ts'
import { type KeyWriter, keyWriter } from '../../../framework/state/store-keys.ts'
import type { Registration } from './registration.ts'
import { siteLogKeys } from './state.ts'

const decode = (value: Uint8Array): Registration => JSON.parse(new TextDecoder().decode(value))

/** The registrations of all sites, in the cluster's store. */
export class Registrations {
  readonly #known = new Map<string, Registration>()
  readonly #store: Store
  readonly #write: KeyWriter

  constructor(store: Store, self: string) {
    this.#store = store
    this.#write = keyWriter(siteLogKeys, store, self)
  }

  /** As this node last heard of them. */
  get known(): ReadonlyMap<string, Registration> {
    return this.#known
  }

  apply(changes: readonly Change[], isAll: boolean): void {
    if (isAll) this.#known.clear()
    for (const { key, value } of changes)
      if (value) this.#known.set(key.slice(siteLogKeys.prefix.length), decode(value))
  }

  /** Stores what `next` returns for the current registration. False if it returns nothing. Throws StoreError. */
  async update(site: string, next: (stored: Registration | undefined) => Registration | undefined): Promise<boolean> {
    if (next(this.#known.get(site)) === undefined) return false
    const key = siteLogKeys.prefix + site
    await this.#store.barrier()
    const entry = await this.#store.get(key)
    const registration = next(entry && decode(entry.value))
    if (registration === undefined) return false
    await this.#write([{ key, value: Buffer.from(JSON.stringify(registration)) }], {
      preconditions: [{ key, revision: entry?.revision ?? 0 }],
    })
    return true
  }
}
