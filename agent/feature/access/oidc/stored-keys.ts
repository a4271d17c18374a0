import { hash } from 'node:crypto'
import type { JWK } from 'jose'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { PrefixMirror } from '../../../../mesh/store/prefix-mirror.ts'
import type { Change, Store } from '../../../../mesh/store/store.ts'
import type { IssuerSource } from './config/configuration.ts'

const prefix = 'oidc/keys/'

/** Keys that were fetched from another URL, or with another CA, are not reused. */
export const storeKeyOf = ({ url, discoveryUrl, certificateAuthority }: IssuerSource): string =>
  prefix + hash('sha256', JSON.stringify([url, discoveryUrl, certificateAuthority]))

/** The providers' public keys in the replicated store, for nodes that cannot reach a provider. Each value is a JWK Set. */
export class StoredKeys {
  readonly #origin = `oidc-${crypto.randomUUID()}`
  #counter = 0

  constructor(private readonly options: { store: Store; nodeName: string; log: Logger }) {}

  /** Reports the stored keys now, and after each change. */
  follow(key: string, changed: (keys: JWK[]) => void): Promise<PrefixMirror> {
    const { store, log } = this.options
    const apply = (entries: Change[]) => {
      const value = entries.at(-1)?.value
      if (value) changed(JSON.parse(Buffer.from(value).toString()).keys)
    }
    const load = async () => {
      const { entries, revision } = await store.list(key)
      apply(entries)
      return revision
    }
    const failed = (error: Error) => log.warn("reading the provider's keys again", { error: error.message })
    return PrefixMirror.start({ store, prefix: key, load, apply, failed })
  }

  /** Writes only if something differs. Also deletes the keys of providers that are no longer configured. */
  async save(key: string, keys: JWK[], isConfigured: (key: string) => boolean): Promise<void> {
    const { store, nodeName } = this.options
    const { entries } = await store.list(prefix)
    const stored = entries.find((entry) => entry.key === key)
    const value = Buffer.from(JSON.stringify({ keys }))
    if (!isConfigured(key) || (stored && value.equals(stored.value))) return
    await store.commit({
      id: { origin: this.#origin, counter: ++this.#counter },
      class: 'durable',
      author: { user: 'system:skein:oidc', peer: nodeName },
      preconditions: [{ key, revision: stored?.revision ?? 0 }],
      changes: [
        { key, value },
        ...entries.flatMap((entry) => (isConfigured(entry.key) ? [] : { key: entry.key, value: null })),
      ],
    })
  }
}
