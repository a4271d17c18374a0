import { badRequest, expired, statusOf, tooOldRevision } from '../../../../../api/object/status.ts'
import { toApiError } from '../../../../../api/resource/store-error.ts'
import type { Call } from '../../../../../api/server/request/call.ts'
import { isTrue } from '../../../../../api/server/request/query.ts'
import { onStreamEnd } from '../../../../../api/server/response/on-stream-end.ts'
import { headersFor } from '../../../../../api/server/response/respond.ts'
import { jsonNothing } from '../../../../../api/server/response/watch-stream.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { QueryContext } from '../model/query-context.ts'
import { rangesOf } from '../model/scope.ts'
import { followOperations } from '../query/queries.ts'
import { historyApiVersion, type Operation } from '../shared/kinds.ts'
import { operationOf, presented, selected } from './operations.ts'
import { numberIn, type Selection, selectionOf } from './selection.ts'

/**
 * Operations are never deleted, so the cache of a tool that watches every kind would grow without limit. Such a watch
 * expires whenever the revision passes a multiple of this number. No watch can start further back than this either.
 */
const relistRevisions = 50_000
const heartbeatMs = 50_000

const event = (type: string, object: object) => Buffer.from(`${JSON.stringify({ type, object })}\n`)

/** `leave` is called when the stream is over. */
export async function watchOperations(inquire: () => QueryContext, call: Call, leave: () => void): Promise<Response> {
  const inquiry = inquire()
  const { query } = call
  const selection = selectionOf(query)
  selection.name ??= call.info.name || undefined
  // An invalid selection is refused before the response starts.
  await rangesOf(inquiry, selection.request)
  const asked = numberIn(query, 'resourceVersion')
  const isListed = query.has('sendInitialEvents') ? isTrue(query, 'sendInitialEvents') : asked === 0
  const after = isListed || asked === 0 ? inquiry.store.revision : asked
  const listed = isListed ? (await selected(inquiry, selection, after)).operations.reverse() : []
  const ending = new AbortController()
  const timer = setTimeout(() => ending.abort(), Math.min(numberIn(query, 'timeoutSeconds') || 3600, 86_400) * 1000)
  const events = eventsOf(inquire, call, selection, { listed, after }, ending.signal)
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await events.next()
      if (done) controller.close()
      else controller.enqueue(value)
    },
  })
  const over = () => {
    clearTimeout(timer)
    ending.abort()
    leave()
  }
  return new Response(onStreamEnd(body, over, call.request.signal, call.firstBytes), {
    headers: headersFor(call, 'application/json'),
  })
}

async function* eventsOf(
  inquire: () => QueryContext,
  call: Call,
  { request, name, isNone, isPaged }: Selection,
  { listed, after }: { listed: Operation['spec'][]; after: number },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const { store, registry } = inquire()
  const added = (spec: Operation['spec']) => event('ADDED', presented(call, operationOf(spec), registry.clock.nowMs()))
  const isWanted = ({ revision }: Operation['spec']) =>
    !isNone &&
    (name === undefined || name === String(revision)) &&
    revision < (request.before ?? Number.POSITIVE_INFINITY)
  const isInformer = isTrue(call.query, 'allowWatchBookmarks') && call.format.as !== 'Table'
  try {
    const oldest = Math.max(store.compacted, store.revision - relistRevisions)
    if (after < oldest) throw tooOldRevision(after, oldest)
    yield* listed.map(added)
    if (isInformer && isTrue(call.query, 'sendInitialEvents'))
      yield bookmark(call, after, { 'k8s.io/initial-events-end': 'true' })
    let beatMs = performance.now()
    for await (const { operations, revision } of followOperations(inquire, request, after, signal)) {
      const hasPassed = Math.floor(revision / relistRevisions) > Math.floor(after / relistRevisions)
      if (hasPassed && isInformer && !isPaged) throw expired('older operations have expired from the list: list again')
      yield* operations.filter(isWanted).map(added)
      if (performance.now() - beatMs < heartbeatMs) continue
      beatMs = performance.now()
      yield isInformer ? bookmark(call, revision) : jsonNothing
    }
  } catch (error) {
    yield event('ERROR', statusOf(error instanceof AdminRefusal ? badRequest(error.message) : toApiError(error)))
  }
}

function bookmark(call: Call, revision: number, annotations?: Record<string, string>): Buffer {
  const [apiVersion, kind] = call.format.as
    ? ['meta.k8s.io/v1', 'PartialObjectMetadata']
    : [historyApiVersion, 'Operation']
  return event('BOOKMARK', { apiVersion, kind, metadata: { resourceVersion: String(revision), annotations } })
}
