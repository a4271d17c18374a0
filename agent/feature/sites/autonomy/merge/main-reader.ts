import type { ApiObject } from '../../../../../api/object/object.ts'
import { parseKey, resourcePrefix } from '../../../../../api/resource/cache/key.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { replicasets } from '../../../../../api/schema/generated/resources.ts'
import type { Precondition, Revision } from '../../../../../mesh/store/store.ts'
import { parsedObject } from '../../../data/history/index.ts'
import { decodeMark, horizonKey, journalMarkKey, type Mark, type Placed, subjectMarkKey } from './marks.ts'
import type { MainState } from './replica-sets.ts'

/** Repeatable reads of this node's copy of main, for one attempt at a transaction. */
export class MainReader implements MainState {
  readonly #read = new Map<string, { value: Uint8Array; revision: Revision } | undefined>()

  constructor(private readonly registry: Registry) {}

  /** Loads the marks that concern the records. Objects that are read afterwards are at least as new. */
  async loadMarks(records: readonly Placed[]): Promise<void> {
    const { store, cache } = this.registry
    for (const { journalId, subject, primary } of records) {
      for (const key of [subjectMarkKey(journalId, subject), journalMarkKey(journalId), horizonKey(primary)]) {
        if (!this.#read.has(key)) this.#read.set(key, await store.get(key))
      }
    }
    await cache.waitFor(store.revision)
  }

  readonly markAt = (key: string): Mark => decodeMark(this.#read.get(key)?.value)

  get(key: string): ApiObject | undefined {
    return parsedObject(this.bytesOf(key))
  }

  bytesOf(key: string): Uint8Array | undefined {
    if (!this.#read.has(key)) this.#read.set(key, this.registry.cache.of(parseKey(key)!.prefix).get(key))
    return this.#read.get(key)?.value
  }

  replicaSetKeys(namespace: string, uid: string): string[] {
    const text = Buffer.from(uid)
    const items = this.registry.cache.of(resourcePrefix(replicasets)).list(namespace)
    return items.filter((item) => item.mentions(text)).map(({ key }) => key)
  }

  /** The precondition that a key is still as it was read. */
  unchanged(key: string): Precondition {
    return { key, revision: this.#read.get(key)?.revision ?? 0 }
  }
}
