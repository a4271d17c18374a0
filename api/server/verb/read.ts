import { LeaseReaders } from '../../local/lease-readers.ts'
import { ApiError, isReason } from '../../object/api-error.ts'
import { badRequest, invalid, statusOf } from '../../object/status.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import { getObject } from '../../resource/read/get.ts'
import { type ListQuery, listObjects, parseRevision } from '../../resource/read/list.ts'
import { readNewest } from '../../resource/read/newest.ts'
import { convertedEvents, filterOf } from '../../resource/read/selected.ts'
import { type ResourceWatch, watchObjects } from '../../resource/read/watch.ts'
import type { Registry } from '../../resource/registry.ts'
import type { Call } from '../request/call.ts'
import { isTrue, readInteger } from '../request/query.ts'
import { namespaceOf } from '../request/route.ts'
import { eventWriterFor } from '../response/event-writers.ts'
import { listResponse } from '../response/list-response.ts'
import { onStreamEnd } from '../response/on-stream-end.ts'
import { headersFor, itemResponse } from '../response/respond.ts'
import { watchStream } from '../response/watch-stream.ts'

export async function getVerb(registry: Registry, call: Call, definition: ResourceDefinition): Promise<Response> {
  const namespace = namespaceOf(call.info, definition)
  const version = call.query.get('resourceVersion') ?? undefined
  const leaseReaders = LeaseReaders.of(registry, definition, namespace)
  if (leaseReaders) await leaseReaders.freshen(version)
  const item = await getObject(registry, definition, namespace, call.info.name, version, call.warnBehind)
  return await itemResponse(call, definition, item)
}

export async function listVerb(registry: Registry, call: Call, definition: ResourceDefinition): Promise<Response> {
  const query = listQueryOf(call, definition)
  await LeaseReaders.of(registry, definition, query.namespace)?.freshen(query.resourceVersion)
  return await listResponse(call, definition, await listObjects(registry, definition, query, call))
}

export function listQueryOf(call: Call, definition: ResourceDefinition): ListQuery {
  const text = (name: string) => call.query.get(name) || undefined
  // Lists take it too, and need no time.
  integer(call, 'timeoutSeconds')
  return {
    namespace: namespaceOf(call.info, definition),
    labelSelector: text('labelSelector'),
    fieldSelector: text('fieldSelector'),
    limit: integer(call, 'limit'),
    continue: text('continue'),
    resourceVersion: text('resourceVersion'),
    resourceVersionMatch: text('resourceVersionMatch'),
  }
}

function integer(call: Call, name: string): number | undefined {
  const text = call.query.get(name)
  if (!text) return undefined
  const value = readInteger(text)
  if (value === undefined) throw badRequest(`strconv.ParseInt: parsing "${text}": invalid syntax (${name})`)
  return Math.max(0, value)
}

/** What the first events take of the thread, a piece of them. */
const eventsUs = 1000

/** `release` is called when the stream is over. */
export async function watchVerb(
  registry: Registry,
  call: Call,
  definition: ResourceDefinition,
  release: () => void,
): Promise<Response> {
  const query = listQueryOf(call, definition)
  const { name, isOldForm } = call.info
  const filter = filterOf({ ...query, name: isOldForm && name !== '' ? name : undefined }, definition)
  if (name !== '' && filter.name !== name) throw badRequest("fieldSelector metadata.name doesn't match requested name")
  const leaseReaders = LeaseReaders.of(registry, definition, query.namespace)
  await leaseReaders?.freshen(query.resourceVersion)
  const start = await watchStart(registry, call, query)
  const bookmarks = isTrue(call.query, 'allowWatchBookmarks')
  const writer = eventWriterFor(call, definition, () => registry.clock.nowMs())
  const headers = headersFor(call, writer.contentType)
  const isConverted = definition.convertOutside !== undefined
  const watch = begunWatch(registry, definition, isConverted ? filter.withoutSelectors : filter, start)
  if (watch instanceof ApiError) {
    const told = new Blob([writer.error(statusOf(watch)) as Buffer<ArrayBuffer>]).stream()
    return new Response(onStreamEnd(told, release, undefined, call.firstBytes), { headers })
  }
  const seconds = integer(call, 'timeoutSeconds') || Math.round(1800 * (1 + Math.random()))
  const { seat } = call
  const removeWatch = leaseReaders?.addWatch()
  const body = watchStream({
    proceed: seat && (() => seat.proceed(eventsUs)),
    prepare: isConverted ? (events) => convertedEvents(events, definition, filter) : undefined,
    watch,
    writer,
    bookmarks,
    signal: call.request.signal,
    timeoutMs: seconds * 1000,
    done() {
      removeWatch?.()
      release()
    },
    first: call.firstBytes,
    markInitialEnd: start.initialEvents === true,
  })
  return new Response(body, { headers })
}

/** What is too long ago is told by an event, as clients of upstream expect it: the watch itself began. */
function begunWatch(...of: Parameters<typeof watchObjects>): ResourceWatch | ApiError {
  try {
    return watchObjects(...of)
  } catch (error) {
    if (isReason(error, 'Expired')) return error
    throw error
  }
}

/** https://kubernetes.io/docs/reference/using-api/api-concepts/#semantics-for-watch and #streaming-lists */
async function watchStart(registry: Registry, call: Call, query: ListQuery) {
  const revision = parseRevision(query.resourceVersion)
  const problem = (field: string, message: string) =>
    invalid({ group: 'meta.k8s.io', resource: 'listoptions', kind: 'ListOptions' }, '', [
      { reason: 'FieldValueForbidden', message: `Forbidden: ${message}`, field },
    ])
  if (!call.query.has('sendInitialEvents')) {
    if (query.resourceVersionMatch) {
      throw problem(
        'resourceVersionMatch',
        'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided',
      )
    }
    if (revision === undefined) await readNewest(registry, call.warnBehind)
    else if (revision !== 0) await registry.cache.waitFor(revision)
    return { after: revision || undefined }
  }
  if (query.resourceVersionMatch !== 'NotOlderThan') {
    throw problem('resourceVersionMatch', 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan')
  }
  if (revision === undefined) await readNewest(registry, call.warnBehind)
  else await registry.cache.waitFor(revision)
  if (isTrue(call.query, 'sendInitialEvents')) return { initialEvents: true }
  return { after: revision || registry.cache.revision }
}
