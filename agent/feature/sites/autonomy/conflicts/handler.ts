import { ageOf, columnsOf, printer } from '../../../../../api/codec/printer/column.ts'
import { createTable } from '../../../../../api/codec/printer/table.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { badRequest } from '../../../../../api/object/status.ts'
import { readNewest } from '../../../../../api/resource/read/newest.ts'
import type { Registry } from '../../../../../api/resource/registry.ts'
import { parseLabelSelector } from '../../../../../api/resource/selection/label-selector.ts'
import { matchesLabels, parseFieldSelector } from '../../../../../api/resource/selection/selector.ts'
import type { Resource } from '../../../../../api/schema/resource.ts'
import type { Call } from '../../../../../api/server/request/call.ts'
import type { ServerContext } from '../../../../../api/server/request/server-context.ts'
import { partialMetadata } from '../../../../../api/server/response/partial-metadata.ts'
import { includedObject } from '../../../../../api/server/response/respond.ts'
import { readRequestObject, unauditedResponse } from '../../../data/history/index.ts'
import { type Conflict, conflictApiVersion, type ResolutionSpec, targetText } from '../shared/conflict-kind.ts'
import { Conflicts } from './conflicts.ts'

const columns = printer<Conflict>(columnsOf('Name', 'Site', 'Object', 'Reason', 'Age'), (conflict, nowMs) => {
  const { metadata, spec } = conflict
  return [metadata.name, spec.siteName, targetText(spec.target), spec.reason, ageOf(conflict, nowMs)]
})

const fields = new Map<string, (conflict: Conflict) => string>([
  ['metadata.name', ({ metadata }) => metadata.name],
  ['metadata.namespace', () => ''],
  ['spec.siteName', ({ spec }) => spec.siteName],
  ['spec.target.namespace', ({ spec }) => spec.target.namespace],
])

/** Handles a request whose route is known to exist. */
export async function handleRequest(
  registry: Registry,
  resource: Resource,
  { authorizer }: ServerContext,
  call: Call,
): Promise<Response> {
  const conflicts = new Conflicts(registry, { user: call.user, authorizer })
  const { verb, name } = call.info
  if (verb === 'create') {
    const request = readRequestObject(call, resource)
    const status = await conflicts.resolve(request.spec as unknown as ResolutionSpec, call.writeContext())
    return unauditedResponse(call, { ...request, status }, 201)
  }
  if (call.query.get('resourceVersion') !== '0') await readNewest(registry, call.warnBehind)
  const metadata = { resourceVersion: String(registry.store.revision) }
  const found = verb === 'get' ? [await conflicts.get(name)] : selected(await conflicts.list(), call.query)
  const { as } = call.format
  if (as === 'Table')
    return unauditedResponse(
      call,
      createTable(found, columns, { include: includedObject(call), nowMs: call.nowMs, metadata }),
    )
  const items = as ? found.map((one) => partialMetadata(one as unknown as ApiObject)) : found
  const [apiVersion, kind] = as ? ['meta.k8s.io/v1', 'PartialObjectMetadataList'] : [conflictApiVersion, 'ConflictList']
  return unauditedResponse(call, verb === 'get' ? items[0]! : { apiVersion, kind, metadata, items })
}

function selected(all: Conflict[], query: URLSearchParams): Conflict[] {
  // Conflicts have no labels.
  let matching = matchesLabels(parseLabelSelector(query.get('labelSelector') ?? '')) ? all : []
  for (const { field, equal, value } of parseFieldSelector(query.get('fieldSelector') ?? '')) {
    const read = fields.get(field)
    if (!read) throw badRequest(`field label not supported: ${field}; conflicts have ${[...fields.keys()].join(', ')}`)
    matching = matching.filter((conflict) => (read(conflict) === value) === equal)
  }
  return matching
}
