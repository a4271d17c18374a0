import { ageOf, columnsOf, printer } from '../../../../../api/codec/printer/column.ts'
import { createTable } from '../../../../../api/codec/printer/table.ts'
import { ApiError, isReason } from '../../../../../api/object/api-error.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { Call } from '../../../../../api/server/request/call.ts'
import { isTrue } from '../../../../../api/server/request/query.ts'
import { partialMetadata } from '../../../../../api/server/response/partial-metadata.ts'
import { includedObject } from '../../../../../api/server/response/respond.ts'
import { printable, printableName } from '../../../../../mesh/logger/printable.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import { outlineOf } from '../model/origins.ts'
import type { QueryContext } from '../model/query-context.ts'
import { changesOf, described, operationAt } from '../query/operation.ts'
import { log } from '../query/queries.ts'
import { historyApiVersion, historyGroup, type Operation } from '../shared/kinds.ts'
import { gathered, unauditedResponse } from './response.ts'
import { type Selection, selectionOf } from './selection.ts'

const columns = printer<Operation>(
  columnsOf('Name', 'Age', 'User', 'Change', 'Loops#', 'Reason', '*Tool', '*Node'),
  (operation, nowMs) => {
    const { user, message, loops = 0, commit, reason = commit, tool, node } = operation.spec
    return [
      operation.metadata.name,
      ageOf(operation, nowMs),
      printableName(user),
      printable(message),
      loops,
      printable(reason ?? ''),
      printable(tool ?? ''),
      node,
    ]
  },
)

export function operationOf(spec: Operation['spec']): Operation {
  const name = String(spec.revision)
  const uid = `00000000-0000-8000-8000-${spec.revision.toString(16).padStart(12, '0')}`
  const metadata = { name, uid, resourceVersion: name, creationTimestamp: `${spec.time.slice(0, 19)}Z` }
  return { apiVersion: historyApiVersion, kind: 'Operation', metadata, spec }
}

/** The operation in the requested format: the object, a Table or its metadata. */
export function presented(call: Call, operation: Operation, nowMs = call.nowMs): object {
  const { as } = call.format
  const metadata = { resourceVersion: operation.metadata.resourceVersion }
  if (as === 'Table') return createTable([operation], columns, { include: includedObject(call), nowMs, metadata })
  return as ? partialMetadata(operation as unknown as ApiObject) : operation
}

async function named(inquiry: QueryContext, name: string) {
  try {
    if (!/^\d{1,15}$/.test(name)) throw new AdminRefusal(`${name}: an operation is named by its revision, a number`)
    return await operationAt(inquiry, Number(name))
  } catch (error) {
    if (!(error instanceof AdminRefusal)) throw error
    throw new ApiError(404, 'NotFound', error.message, { name, group: historyGroup, kind: 'operations' })
  }
}

export async function getOperation(inquiry: QueryContext, call: Call): Promise<Response> {
  const found = await named(inquiry, call.info.name)
  const changes = await gathered(changesOf(inquiry, found, isTrue(call.query, 'secrets')))
  const operation = { ...operationOf(await described(inquiry, outlineOf(found))), status: { changes } }
  return unauditedResponse(call, presented(call, operation))
}

/** One page of the operations up to `revision`, newest first. */
export async function selected(inquiry: QueryContext, { request, name, isNone }: Selection, revision: number) {
  if (isNone) return { operations: [] }
  if (name === undefined) return await log(inquiry, { ...request, before: request.before ?? revision + 1 })
  try {
    return { operations: [await described(inquiry, outlineOf(await named(inquiry, name)))] }
  } catch (error) {
    if (isReason(error, 'NotFound')) return { operations: [] }
    throw error
  }
}

export async function listOperations(inquiry: QueryContext, call: Call): Promise<Response> {
  const selection = selectionOf(call.query)
  const { revision } = inquiry.store
  const page = await selected(inquiry, selection, revision)
  // An old object's last change may predate the retained history, in which case there is no further page.
  const earlier = 'goOnBefore' in page && page.goOnBefore! > inquiry.store.compacted ? page.goOnBefore : undefined
  const operations = page.operations.map(operationOf)
  const metadata = { resourceVersion: String(revision), continue: selection.isPaged ? earlier?.toString() : undefined }
  const { as } = call.format
  if (as === 'Table') {
    if (earlier && !selection.isPaged)
      call.warn('only the newest operations are listed: use --field-selector spec.since=7d to list a whole period')
    return unauditedResponse(
      call,
      createTable(operations, columns, { include: includedObject(call), nowMs: call.nowMs, metadata }),
    )
  }
  const [apiVersion, kind] = as ? ['meta.k8s.io/v1', 'PartialObjectMetadataList'] : [historyApiVersion, 'OperationList']
  return unauditedResponse(call, { apiVersion, kind, metadata, items: operations.map((one) => presented(call, one)) })
}
