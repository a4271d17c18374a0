import { historyPath, type Operation } from '../../agent/feature/data/history/shared/kinds.ts'
import type { Conflict } from '../../agent/feature/sites/autonomy/shared/conflict-kind.ts'
import { isBranchRevision } from '../../api/object/branch-revision.ts'
import type { ConfigMap } from '../../api/schema/generated/types/core-v1.ts'
import type { Shop } from '../lab/sites/shop.ts'
import { type ApiRequest, configMapsPath, HostApi, isSuccess } from './host-api.ts'
import { type Findings, targets, type Write } from './ledger.ts'

const intervalsMs = { shop: 700, office: 2000 }
const keysOf = (object?: object) =>
  Object.keys((object as ConfigMap | undefined)?.data ?? {}).filter((key) => key.startsWith('write-'))

/** A writer on each of the shop's servers, which uses the context `site`, and a writer on main at head office. */
export class Writers {
  readonly writes: Write[] = []
  readonly #main: HostApi
  readonly #site: HostApi[]
  readonly #consumed: string[] = []
  /** The keys that each operation has added, by revision. */
  readonly #operations = new Map<string, string[]>()
  #isWriting = false

  constructor(shop: Shop) {
    this.#main = new HostApi(shop.office, 'main')
    this.#site = shop.servers.map((server) => new HostApi(server, 'site'))
  }

  async prepare(): Promise<void> {
    for (const name of ['queue', 'contested'])
      await this.#main.call('POST', configMapsPath, { metadata: { name }, data: { last: '' } })
  }

  async writeDuring(action: () => Promise<void>): Promise<void> {
    this.#isWriting = true
    const repeat = async (intervalMs: number, step: (count: number) => Promise<void>) => {
      for (let count = 0; this.#isWriting; count++) await Promise.all([step(count), Bun.sleep(intervalMs)])
    }
    await Promise.all([
      ...this.#site.map((api) => repeat(intervalsMs.shop, (count) => this.#write(api, count))),
      repeat(intervalsMs.office, (count) => this.#write(this.#main, count)),
      repeat(intervalsMs.office, () => this.#consume()),
      action().finally(() => {
        this.#isWriting = false
      }),
    ])
  }

  /** Reads main's state, history and Conflicts. Nothing may be writing or merging. */
  async findings(): Promise<Findings> {
    const present = (await this.#list<ConfigMap>(configMapsPath)).flatMap(keysOf)
    for (const { metadata, spec } of await this.#list<Operation>(
      `${historyPath}/operations`,
      'spec.namespace=retail',
    )) {
      if (this.#operations.has(metadata.name) || !spec.message.includes('configmaps')) continue
      const { status } = await this.#main.call<Operation>('GET', `${historyPath}/operations/${metadata.name}`)
      const lines = status!.changes.flatMap((change) => change.lines)
      this.#operations.set(
        metadata.name,
        lines.flatMap((line) => /^\+ +(write-\d+):/.exec(line)?.[1] ?? []),
      )
    }
    const held: string[] = []
    for (const { metadata } of await this.#list<Conflict>(`${historyPath}/conflicts`)) {
      const { spec } = await this.#main.call<Conflict>('GET', `${historyPath}/conflicts/${metadata.name}`)
      held.push(...new Set(keysOf(spec.site.object)).difference(new Set(keysOf(spec.base))))
    }
    return { applied: [...this.#operations.values()].flat(), held, present, consumed: this.#consumed }
  }

  [Symbol.dispose](): void {
    for (const api of [this.#main, ...this.#site]) api[Symbol.dispose]()
  }

  async #write(api: HostApi, count: number): Promise<void> {
    const target = targets[count % targets.length]!
    const write: Write = { key: `write-${this.writes.length}`, target, outcome: 'unknown', isOnBranch: false }
    this.writes.push(write)
    const response = await api.send(requestOf(write))
    if (response.status >= 400 && response.status < 500) write.outcome = 'refused'
    if (!isSuccess(response)) return
    write.outcome = 'acknowledged'
    write.isOnBranch = isBranchRevision(Number((response.body as ConfigMap).metadata!.resourceVersion))
  }

  async #consume(): Promise<void> {
    const path = `${configMapsPath}/queue`
    const response = await this.#main.send({ method: 'GET', path })
    const keys = isSuccess(response) ? keysOf(response.body as ConfigMap) : []
    if (keys.length === 0) return
    this.#consumed.push(...keys)
    await this.#main.send({ method: 'PATCH', path, body: { data: Object.fromEntries(keys.map((key) => [key, null])) } })
  }

  async #list<T>(path: string, fieldSelector = ''): Promise<T[]> {
    const items: T[] = []
    let next = ''
    do {
      const query = new URLSearchParams({ fieldSelector, limit: '500', continue: next })
      const page = await this.#main.call<{ items: T[]; metadata: { continue?: string } }>('GET', `${path}?${query}`)
      items.push(...page.items)
      next = page.metadata.continue ?? ''
    } while (next !== '')
    return items
  }
}

function requestOf({ key, target }: Write): ApiRequest {
  const data = { [key]: 'x', last: target === 'contested' ? key : undefined }
  return target === 'new'
    ? { method: 'POST', path: configMapsPath, body: { metadata: { name: key }, data } }
    : { method: 'PATCH', path: `${configMapsPath}/${target}`, body: { data } }
}
