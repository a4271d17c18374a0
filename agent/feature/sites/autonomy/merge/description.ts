/** Describes a merge to people: as a Conflict, and as an operation in the history. */
import type { ApiObject } from '../../../../../api/object/object.ts'
import { shortened } from '../../../../../api/object/short-text.ts'
import { timestamp } from '../../../../../api/object/time.ts'
import { trailersText } from '../../../../../api/object/trailers.ts'
import { parseKey } from '../../../../../api/resource/cache/key.ts'
import type { Store } from '../../../../../mesh/store/store.ts'
import { isByController, parsedObject } from '../../../data/history/index.ts'
import { changeableKindOf } from '../record/changeable-kinds.ts'
import type { ConflictSide, StoredConflict } from '../shared/conflict.ts'
import type { Attempt, Decision } from './decision.ts'
import { isSameVersion, type Refusal, type SiteChange } from './site-change.ts'

/** The author of what no client did: pods, marks, and the parts of Conflicts. */
export const mergeUser = 'system:skein:merge'

/** The most fields and authors that a Conflict lists, and the most versions that are searched for main's authors. */
const maxListed = 100
const maxHistoryBytes = 4_000_000

export interface Description {
  user: string
  message: string
  trailers?: string
}

/** The same on every node and in every attempt. */
export function conflictName({ after, records: [first] }: SiteChange): string {
  const hash = Bun.SHA256.hash(`${first!.journalId}/${first!.revision}`, 'hex').slice(0, 10)
  return `${after.metadata.name!.slice(0, 50).replaceAll('.', '-')}-${hash}`
}

export async function conflictOf(
  { options: { registry, siteName } }: Attempt,
  { change, refusal }: { change: SiteChange; refusal: Refusal },
  current: ApiObject | undefined,
): Promise<StoredConflict> {
  const { key, before, after, records } = change
  const { namespace, name } = parseKey(key)!
  const { kind, resource } = changeableKindOf(key)!
  return {
    name: conflictName(change),
    createdAt: timestamp(registry.clock.nowMs()),
    siteName: siteName(),
    target: { apiVersion: after.apiVersion!, kind, resource, namespace, name },
    namespaceUid: records[0]!.namespaceUid,
    reason: refusal.reason,
    message: shortened(refusal.message, 2000),
    fields: (refusal.fields ?? []).slice(0, maxListed).map((path) => shortened(path, 500)),
    base: shown(before),
    site: { object: shown(after), authors: authorsOf([change]), changedAt: timestamp(records.at(-1)!.timeMs) },
    main: { object: shown(current), ...(await changesOnMain(registry.store, change)) },
  }
}

function shown(object: ApiObject | undefined): ApiObject | undefined {
  return object && { ...object, metadata: { ...object.metadata, managedFields: undefined }, status: undefined }
}

function authorsOf(changes: readonly SiteChange[]): string[] {
  return [...new Set(changes.flatMap(({ records }) => records.map(({ user }) => user.name)))].slice(0, maxListed)
}

/** Who changed the object on main since the site's base, as far as the history tells. */
async function changesOnMain(store: Store, { key, before }: SiteChange): Promise<ConflictSide> {
  const sizeBytes = (await store.get(key))?.value.length ?? JSON.stringify(before ?? {}).length
  // A Conflict without main's authors is better than a merge that fails.
  const history = await store.history(key, Math.min(maxListed, Math.ceil(maxHistoryBytes / sizeBytes))).catch(() => [])
  const side: ConflictSide = { authors: [] }
  for (const [at, item] of history.entries()) {
    const object = parsedObject(item.value)
    if (object ? isSameVersion(key, object, before) : !before) break
    const previous = history[at + 1]
    const isUnchanged = previous
      ? object && isSameVersion(key, object, parsedObject(previous.value))
      : isByController(item)
    if (isUnchanged) continue
    side.changedAt ??= timestamp(item.timeMs)
    if (!side.authors.includes(item.author.user)) side.authors.unshift(item.author.user)
  }
  return side
}

/** Everything is in the message, so that the history of every release shows it. */
export function describe({ subject, options }: Attempt, { merged, held }: Decision): Description {
  const { prefix, namespace, name } = parseKey(subject)!
  const what = `${prefix.split('/')[2]} ${namespace}/${name} from site ${options.siteName()}`
  const changes = merged.length > 0 ? merged : held.map(({ change }) => change)
  const last = changes.at(-1)?.records.at(-1)
  if (!last) return { user: mergeUser, message: `adopt the pods of ${what}` }
  const origin = `changed there at ${timestamp(last.timeMs)} by ${authorsOf(changes).join(', ')}`
  const conflicts = held.map(({ change }) => `; see Conflict ${conflictName(change)}`).join('')
  const message = `${merged.length > 0 ? 'merge' : 'hold'} ${what}, ${origin}${conflicts}`
  return { user: last.user.name, message, trailers: trailersText(last.trailers) }
}
