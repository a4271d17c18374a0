import { ApiError } from '../../api/object/api-error.ts'
import type { Registry } from '../../api/resource/registry.ts'
import { parseLabelSelector } from '../../api/resource/selection/label-selector.ts'
import { matchesLabels } from '../../api/resource/selection/selector.ts'
import type { ReplicatedStore } from '../../mesh/store/replicated.ts'
import type { KeyRange } from '../../mesh/store/view-rows.ts'
import { type AdminHandlers, AdminRefusal } from '../admin/admin-socket.ts'
import { differences } from './differences.ts'
import { type LogAnswer, type LoggedOperation, logOf } from './log.ts'
import type { Moment } from './moment.ts'
import { rangesOfCluster, rangesOfNamespace, rangesOfObject } from './named-objects.ts'
import { assertKept, assertPast, revisionAt, shownOperation } from './operation.ts'

/** What is asked for; without any of it, the whole cluster. */
export interface Scope {
  /** As `deployment/web`. */
  objects?: string[]
  namespace?: string
  selector?: string
}

export interface LogRequest extends Scope {
  before?: number
  sinceMs?: number
  author?: string
  isAll?: boolean
  limit: number
}

export interface ShowRequest {
  revision: number
  secrets: boolean
}

export interface DiffRequest extends Scope {
  from: Moment
  to?: Moment
  secrets: boolean
}

interface Sources {
  store: ReplicatedStore
  registry: Registry
}

const maxLines = 10_000
/** For who follows the log. */
const lookAgainMs = 1000
const maxObjects = 1000

/** Answers `skein log`, `skein show` and `skein diff`, from what this node has. Their requests come from this release's commands. */
export function historyAdmin(sources: Sources): AdminHandlers {
  const { store } = sources
  return {
    'history-log': (request) => log(sources, request as LogRequest),
    'history-follow': (request, signal) => lines(follow(sources, request as LogRequest, signal)),
    'history-show': (request) => {
      const { revision, secrets } = request as ShowRequest
      return lines(shownOperation(store, revision, secrets))
    },
    'history-diff': (request) => lines(diff(sources, request as DiffRequest)),
  }
}

async function log(sources: Sources, request: LogRequest): Promise<LogAnswer> {
  const { store } = sources
  const { before = store.revision + 1, sinceMs = 0, author, isAll, limit, ...scope } = request
  if (!(limit > 0 && limit <= maxLines)) throw new AdminRefusal(`--limit: 1 to ${maxLines}`)
  if (before <= store.revision) await assertKept(store, before)
  assertPast(sinceMs)
  const ranges = await rangesOf(sources, scope)
  const answer = await logOf(store.past, { before, sinceMs, author, isAll, limit, ranges })
  if (answer.operations.length === 0) await assertKnown(sources, scope, ranges)
  return answer
}

/** The log, oldest first, and what comes, until it is given up. What loops do later for a change is not counted any more. */
async function* follow(sources: Sources, request: LogRequest, signal: AbortSignal): AsyncGenerator<LoggedOperation> {
  const { store } = sources
  let after = store.revision
  yield* (await log(sources, { ...request, before: after + 1 })).operations.reverse()
  while (!signal.aborted) {
    await Bun.sleep(lookAgainMs)
    const newest = store.revision
    if (newest === after) continue
    const { author, isAll, ...scope } = request
    // Anew each time: a kind may have its first object.
    const ranges = await rangesOf(sources, scope)
    const found: LoggedOperation[] = []
    for (let before: number | undefined = newest + 1; before !== undefined; ) {
      const answer = await logOf(store.past, { before, after, author, isAll, limit: maxLines, ranges })
      found.push(...answer.operations)
      before = answer.goOnBefore
    }
    yield* found.reverse()
    after = newest
  }
}

async function* diff(sources: Sources, { from, to, secrets, ...scope }: DiffRequest) {
  const { store } = sources
  const ranges = (await rangesOf(sources, scope)) ?? (await rangesOfCluster(store.past))
  const first = await revisionAt(store, from)
  const second = to === undefined ? store.revision : await revisionAt(store, to)
  // Of what was named all is shown.
  const isOwnedToo = scope.objects !== undefined && scope.objects.length > 0
  let isSame = true
  for await (const difference of differences(store.past, { from: first, to: second, ranges, secrets, isOwnedToo })) {
    isSame = false
    yield difference
  }
  if (isSame && (isOwnedToo || scope.namespace !== undefined)) await assertKnown(sources, scope, ranges)
}

async function* lines(values: AsyncIterable<object>): AsyncGenerator<Uint8Array> {
  for await (const value of values) yield Buffer.from(`${JSON.stringify(value)}\n`)
}

/** Throws AdminRefusal when nothing is known of what was named: more often a slip than a quiet time. */
async function assertKnown({ store }: Sources, { objects = [], namespace }: Scope, ranges?: readonly KeyRange[]) {
  if (ranges === undefined || (await store.past.before(store.revision + 1, 1, ranges)).length > 0) return
  const place = `namespace ${namespace ?? 'default'}`
  const what = objects.length > 0 ? `${objects.join(', ')} in ${place}` : place
  throw new AdminRefusal(`${what}: never was, or has not changed for as long as history is kept`)
}

async function rangesOf({ store, registry }: Sources, scope: Scope): Promise<KeyRange[] | undefined> {
  const { objects = [], namespace, selector } = scope
  if (objects.length > maxObjects)
    throw new AdminRefusal(`${objects.length} objects are named, at most ${maxObjects} can be`)
  if (objects.length > 0) {
    if (selector !== undefined) throw new AdminRefusal('name objects, or select them by labels')
    return objects.flatMap((object) => rangesOfObject(registry.resources, object, namespace ?? 'default'))
  }
  if (selector !== undefined) return selectedRanges(registry, selector, namespace)
  return namespace === undefined ? undefined : rangesOfNamespace(store.past, namespace)
}

/** Of the objects that have the labels now. */
async function selectedRanges(
  registry: Registry,
  selector: string,
  namespace: string | undefined,
): Promise<KeyRange[]> {
  const requirements = requirementsIn(selector)
  const keys = new Set<string>()
  for (const resource of registry.resources) {
    if (resource.storage === undefined || (namespace !== undefined && !resource.namespaced)) continue
    for (const { key, object } of registry.cacheOf(resource).list(namespace)) {
      if (matchesLabels(requirements, object.metadata.labels)) keys.add(key)
      if (keys.size > maxObjects)
        throw new AdminRefusal(`more than ${maxObjects} objects match: select fewer, or name a namespace`)
    }
    // Others have their turn: there may be many objects.
    await new Promise(setImmediate)
  }
  if (keys.size === 0) throw new AdminRefusal(`no object has labels that match ${selector}`)
  return [...keys].map((key) => ({ from: key, to: key }))
}

function requirementsIn(selector: string) {
  try {
    return parseLabelSelector(selector)
  } catch (error) {
    if (error instanceof ApiError) throw new AdminRefusal(`-l ${selector}: ${error.message}`)
    throw error
  }
}
