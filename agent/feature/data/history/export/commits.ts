import { writeYaml } from '../../../../../api/codec/yaml/write.ts'
import type { Revision } from '../../../../../mesh/store/store.ts'
import type { KeyRange } from '../../../../../mesh/store/view/rows.ts'
import { changedObjects } from '../diff/differences.ts'
import { exportedObject } from '../diff/shown-object.ts'
import { isOfStatus, outlineOf } from '../model/origins.ts'
import { type QueryContext, readAtOnce, slicesOf } from '../model/query-context.ts'
import { assertKnown, rangesOf, rangesOfCluster } from '../model/scope.ts'
import { isDerived, isReport, living, nameOf, parsedObject } from '../model/stored-object.ts'
import { assertPast, described } from '../query/operation.ts'
import { contentOf } from '../reversal/plan/content.ts'
import type { ObjectName, Scope, ShownOperation } from '../shared/kinds.ts'

export interface ExportRequest extends Scope {
  sinceMs?: number
  secrets: boolean
}

/** A file without `yaml` is deleted. */
export type ExportedFile = ObjectName & { yaml?: string }

/** Each operation is followed by its files. The last item counts the operations and objects that this node lacks. */
export type Exported = { operation: ShownOperation } | { file: ExportedFile } | { missing: number }

/** Yields the initial state, and then each operation that changed desired state, oldest first. */
export async function* exported(
  inquiry: QueryContext,
  { sinceMs = 0, secrets, ...scope }: ExportRequest,
): AsyncGenerator<Exported> {
  const { past, store, registry } = inquiry
  assertPast(inquiry, sinceMs)
  const ranges = await rangesOf(inquiry, scope)
  await assertKnown(inquiry, scope, ranges)
  const end = store.revision
  const begin = Math.max(store.compacted, (await past.until(sinceMs))?.revision ?? 0)
  const files = new Files(ranges, secrets)
  let missing = 0
  if (begin > 0) {
    const time = new Date((await past.first(begin))?.timeMs ?? registry.clock.nowMs()).toISOString()
    yield { operation: { revision: begin, time, user: 'skein', node: registry.peer, message: 'the state before' } }
    for (const keys of slicesOf((await keysAround(inquiry, ranges, begin)).filter((key) => files.wants(key)))) {
      for (const [at, found] of (await past.valuesAt(keys, begin)).entries()) {
        if (found === undefined) missing++
        else yield* files.changed(keys[at]!, found.value)
      }
    }
  }
  for (let after = begin; after < end;) {
    const places = (await past.after(after, readAtOnce)).filter(({ revision }) => revision <= end)
    for (const operation of await Promise.all(places.map((place) => past.read(place)))) {
      if (operation === undefined) missing++
      if (operation === undefined || isOfStatus(operation)) continue
      const changed = operation.changes.flatMap(({ key, value }) => files.changed(key, value))
      if (changed.length > 0) yield* [{ operation: await described(inquiry, outlineOf(operation)) }, ...changed]
    }
    after = places.at(-1)?.revision ?? end
  }
  yield { missing }
}

/** An object that existed at a revision either exists now or has changed since. */
async function keysAround(
  { past, store }: QueryContext,
  ranges: KeyRange[] | undefined,
  revision: Revision,
): Promise<string[]> {
  const present = (await store.list('')).entries.map(({ key }) => key)
  const changed = await changedObjects(past, ranges ?? (await rangesOfCluster(past)), revision, store.revision)
  return [...new Set([...present, ...changed])]
}

class Files {
  /** The content hash of each existing file's object, including hidden values. */
  readonly #hashes = new Map<string, number | bigint>()

  constructor(
    private readonly ranges: readonly KeyRange[] | undefined,
    private readonly secrets: boolean,
  ) {}

  wants(key: string): boolean {
    const name = nameOf(key)
    return (
      name !== undefined && !isReport(name) && (this.ranges?.some(({ from, to }) => from <= key && key <= to) ?? true)
    )
  }

  /** Returns no file if the content is unchanged. */
  changed(key: string, value: Uint8Array | null): { file: ExportedFile }[] {
    if (!this.wants(key)) return []
    const name = nameOf(key)!
    const object = living(parsedObject(value))
    if (object === undefined || isDerived(name, object)) return this.#hashes.delete(key) ? [{ file: name }] : []
    const content = contentOf(object, undefined, [['status']])
    const hash = Bun.hash(JSON.stringify(content))
    if (this.#hashes.get(key) === hash) return []
    this.#hashes.set(key, hash)
    return [{ file: { ...name, yaml: `${writeYaml(exportedObject(key, content, this.secrets))}\n` } }]
  }
}
