import type { ApiObject } from '../../../../../api/object/object.ts'
import { type Api, isRefusal } from '../model/api.ts'
import { at } from '../model/item.ts'
import { type ImportSummary, recordKey, recordNamespace, summariesOf } from '../shared/summary.ts'

const collection = `/api/v1/namespaces/${recordNamespace}/configmaps`
const maxConflicts = 10

const hashOf = (key: string): string => Bun.SHA256.hash(key, 'base64url').slice(0, 11)

export const listImports = async (api: Api): Promise<ImportSummary[]> =>
  summariesOf(await api.list(collection, recordKey))

/**
 * What an import has done, in a ConfigMap that all nodes share. Without it, a repeated import would bring back deleted
 * objects and their old data.
 */
export class ImportRecord {
  #done = new Set<string>()
  /** By hash, whether this run has added or removed it. */
  readonly #changes = new Map<string, boolean>()
  readonly #name: string

  constructor(
    private readonly api: Api,
    id: string,
  ) {
    this.#name = `skein-import-${id}`
  }

  has(key: string): boolean {
    return this.#done.has(hashOf(key))
  }

  add(key: string): void {
    this.#done.add(hashOf(key))
    this.#changes.set(hashOf(key), true)
  }

  remove(key: string): void {
    this.#done.delete(hashOf(key))
    this.#changes.set(hashOf(key), false)
  }

  async load(): Promise<ApiObject | undefined> {
    const stored = await this.api.find(`${collection}/${this.#name}`)
    const hashes = [...(at(stored, 'data.done')?.match(/\S+/g) ?? []), ...this.#changes.keys()]
    this.#done = new Set(hashes.filter((hash) => this.#changes.get(hash) ?? true))
    return stored
  }

  /** Merges with what other nodes have recorded meanwhile. */
  async save(summarize: () => ImportSummary): Promise<void> {
    for (let conflicts = 0; ; conflicts++) {
      const stored = await this.load()
      const metadata = {
        name: this.#name,
        resourceVersion: stored?.metadata.resourceVersion,
        labels: { [recordKey]: 'true' },
        annotations: { [recordKey]: JSON.stringify(summarize()) },
      }
      const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { done: [...this.#done].join(' ') } }
      try {
        await this.api.request(stored ? 'PUT' : 'POST', stored ? `${collection}/${this.#name}` : collection, body)
        return
      } catch (error) {
        if (!isRefusal(error, 409) || conflicts === maxConflicts) throw error
      }
    }
  }
}
