import { hash } from 'node:crypto'
import type { JWK } from 'jose'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { PrefixMirror } from '../../../../mesh/store/prefix-mirror.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import { followKeys, type KeyWriter, keyWriter } from '../../../framework/state/store-keys.ts'
import type { IssuerSource } from './config/configuration.ts'
import { providerKeys } from './settings.ts'

const { prefix } = providerKeys

/** Keys that were fetched from another URL, or with another CA, are not reused. */
export const storeKeyOf = ({ url, discoveryUrl, certificateAuthority }: IssuerSource): string =>
  prefix + hash('sha256', JSON.stringify([url, discoveryUrl, certificateAuthority]))

/** The providers' public keys in the replicated store, for nodes that cannot reach a provider. Each value is a JWK Set. */
export class StoredKeys {
  readonly #write: KeyWriter

  constructor(private readonly options: { store: Store; nodeName: string; log: Logger }) {
    this.#write = keyWriter(providerKeys, options.store, options.nodeName)
  }

  /** Reports the stored keys now, and after each change. */
  follow(key: string, changed: (keys: JWK[]) => void): Promise<PrefixMirror> {
    return followKeys(key, this.options, (entries) => {
      const value = entries.at(-1)?.value
      if (value) changed(JSON.parse(Buffer.from(value).toString()).keys)
    })
  }

  /** Writes only if something differs. Also deletes the keys of providers that are no longer configured. */
  async save(key: string, keys: JWK[], isConfigured: (key: string) => boolean): Promise<void> {
    const { entries } = await this.options.store.list(prefix)
    const stored = entries.find((entry) => entry.key === key)
    const value = Buffer.from(JSON.stringify({ keys }))
    if (!isConfigured(key) || (stored && value.equals(stored.value))) return
    const unused = entries.flatMap((entry) => (isConfigured(entry.key) ? [] : { key: entry.key, value: null }))
    await this.#write([{ key, value }, ...unused], { preconditions: [{ key, revision: stored?.revision ?? 0 }] })
  }
}
