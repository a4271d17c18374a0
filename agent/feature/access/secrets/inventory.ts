import type { Logger } from '../../../../mesh/logger/logger.ts'
import { keyNumberOf } from '../../../../mesh/store/encryption/value-cipher.ts'
import { PrefixMirror } from '../../../../mesh/store/prefix-mirror.ts'
import type { Store } from '../../../../mesh/store/store.ts'
import { settingsKey } from '../../../cluster/encryption/records.ts'
import { isSensitive, secretPrefix, sensitivePrefixes } from '../../../cluster/encryption/secret-cipher.ts'
import type { SecretCounts } from './rpc.ts'

/** Knows which key encrypts each sensitive value of a store. */
export class Inventory {
  /** By store key; 0 if the value is not encrypted. */
  readonly #keyNumbers = new Map<string, number>()

  constructor(private readonly activeNumber: () => number) {}

  /** `wake` is called when the settings change, and when a lagging node has written a value without the active key. */
  follow(store: Store, wake: () => void, log: Logger): Promise<PrefixMirror> {
    const note = ({ key, value }: { key: string; value: Uint8Array | null }): void => {
      if (key === settingsKey) wake()
      if (!isSensitive(key)) return
      if (value === null) this.#keyNumbers.delete(key)
      else this.#keyNumbers.set(key, keyNumberOf(value))
      if (value !== null && keyNumberOf(value) < this.activeNumber()) wake()
    }
    return PrefixMirror.start({
      store,
      prefix: '',
      load: async () => {
        const listings = await Promise.all([settingsKey, ...sensitivePrefixes].map((prefix) => store.list(prefix)))
        this.#keyNumbers.clear()
        for (const { entries } of listings) entries.forEach(note)
        return listings[0]!.revision
      },
      apply: (events) => events.forEach(note),
      failed: ({ message }) => log.debug('listing the Secrets again', { error: message }),
    })
  }

  /** The store keys whose values are unencrypted, or encrypted with an earlier key. */
  get outdated(): string[] {
    const active = this.activeNumber()
    return [...this.#keyNumbers].flatMap(([key, number]) => (number < active ? [key] : []))
  }

  get hasUnencrypted(): boolean {
    return this.#keyNumbers.values().some((number) => number === 0)
  }

  get counts(): SecretCounts {
    const active = this.activeNumber()
    const counts = { activeKey: 0, earlierKey: 0, unencrypted: 0 }
    for (const [key, number] of this.#keyNumbers) {
      if (key.startsWith(secretPrefix))
        counts[number === 0 ? 'unencrypted' : number < active ? 'earlierKey' : 'activeKey']++
    }
    return counts
  }
}
