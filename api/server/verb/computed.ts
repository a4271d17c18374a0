import { createTable, printerFor } from '../../codec/printer/table.ts'
import type { ComputedObjects } from '../../resource/computed-objects.ts'
import { apiVersionOf, type Resource } from '../../schema/resource.ts'
import type { Call } from '../request/call.ts'
import { partialMetadata } from '../response/partial-metadata.ts'
import { includedObject, objectResponse } from '../response/respond.ts'

/** GET of one or all objects of a computed kind. The caller has checked the route. */
export async function computedVerb(call: Call, resource: Resource, made: ComputedObjects): Promise<Response> {
  const { group, version, kind } = resource
  const { namespace, name, verb } = call.info
  const isOne = verb === 'get'
  const text = (key: string) => call.query.get(key) || undefined
  const selection = { namespace, labelSelector: text('labelSelector'), fieldSelector: text('fieldSelector') }
  const objects = isOne ? [await made.get(namespace, name)] : await made.list(selection, call.seat)
  const { as } = call.format
  if (as === 'Table') {
    const options = {
      include: includedObject(call),
      nowMs: call.nowMs,
      metadata: {},
      apiVersion: call.format.tableVersion,
    }
    return objectResponse(call, createTable(objects, printerFor(group, version, kind), options))
  }
  const items = as ? objects.map(partialMetadata) : objects
  if (isOne) return objectResponse(call, items[0]!)
  const listed = as
    ? { kind: 'PartialObjectMetadataList', apiVersion: 'meta.k8s.io/v1' }
    : { kind: `${kind}List`, apiVersion: apiVersionOf(group, version) }
  return objectResponse(call, { ...listed, metadata: {}, items })
}
