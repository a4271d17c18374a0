import { printerFor, tableRow } from '../../codec/printer/table.ts'
import { encodePart, envelopeAround } from '../../codec/protobuf/protobuf.ts'
import { writeYaml } from '../../codec/yaml/write.ts'
import type { ApiObject } from '../../object/object.ts'
import { convert, needsNoConversion, prepareItems, servedItem } from '../../resource/conversion.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import type { ListResult } from '../../resource/read/list.ts'
import { apiVersionOf, parseApiVersion } from '../../schema/resource.ts'
import { type Schema, schemaFor } from '../../schema/schema.ts'
import type { Call } from '../request/call.ts'
import { contentTypes, type MediaType } from '../request/negotiation.ts'
import {
  bodyOf,
  chunkUs,
  computedItems,
  computedPerChunk,
  type ItemWriter,
  joined,
  type ListParts,
  listChunks,
  wholeItems,
} from './list-stream.ts'
import { partialMetadata } from './partial-metadata.ts'
import { headersFor, includedObject, objectResponse, tableOf } from './respond.ts'

/** What a list says of itself. */
interface Head {
  kind: string
  apiVersion: string
  metadata: { resourceVersion: string; continue?: string; remainingItemCount?: number }
}

/** All of them in the form that was asked for, made and sent in pieces: thousands take longer than others should wait. */
export async function listResponse(call: Call, definition: ResourceDefinition, found: ListResult): Promise<Response> {
  const { as, mediaType } = call.format
  if (definition.convertOutside) await prepareItems(found.items, definition)
  const isCustom = definition.since !== undefined
  const result = isCustom ? { ...found, items: found.items.map((item) => servedItem(item, definition)) } : found
  const { revision, continue: next, remainingItemCount } = result
  const { group, version, kind, listKind = `${kind}List` } = definition
  const kinds = as
    ? { kind: 'PartialObjectMetadataList', apiVersion: 'meta.k8s.io/v1' }
    : { kind: listKind, apiVersion: apiVersionOf(group, version) }
  const head = { ...kinds, metadata: { resourceVersion: String(revision), continue: next, remainingItemCount } }
  const whole = () => {
    const objects = result.items.map((item) => convert(item.object, definition))
    if (as === 'Table') return objectResponse(call, tableOf(call, definition, objects, head.metadata))
    const items = as ? objects.map(partialMetadata) : definition.schema ? objects : objects.map(withoutKind)
    return objectResponse(call, { ...head, items })
  }
  // An audit log tells it as one object.
  if (call.info.auditContext?.logsResponse(() => sizeOf(result))) return whole()
  if (as === 'Table') return mediaType === 'json' ? tableResponse(call, definition, result, head) : whole()
  if (mediaType === 'json') return jsonList(call, definition, result, head)
  if (mediaType === 'yaml') return yamlList(call, definition, result, head)
  const { group: ofGroup, version: ofVersion } = parseApiVersion(head.apiVersion)
  const schema = schemaFor(ofGroup, ofVersion, head.kind)
  return schema ? await protobufList(call, definition, result, head, schema) : whole()
}

/** The items of a list are of its own kind. */
const withoutKind = ({ kind: _1, apiVersion: _2, ...rest }: ApiObject) => rest

const sizeOf = ({ items }: ListResult) => items.reduce((sum, { value }) => sum + value.length, 0)

function streamed(call: Call, mediaType: MediaType, chunks: Iterator<Buffer>): Response {
  const { body, isCompressed } = bodyOf(chunks, call)
  const headers = headersFor(call, contentTypes[mediaType])
  if (isCompressed) headers.set('content-encoding', 'gzip')
  return new Response(body, { headers })
}

const inJson = (call: Call, parts: ListParts, writer?: ItemWriter) => streamed(call, 'json', listChunks(parts, writer))

function jsonList(call: Call, definition: ResourceDefinition, { items }: ListResult, of: Head): Response {
  const head = `{"kind":"${of.kind}","apiVersion":"${of.apiVersion}","metadata":${JSON.stringify(of.metadata)},"items":[`
  const parts = { head, items, tail: ']}\n' }
  if (call.format.as) {
    return inJson(
      call,
      parts,
      computedItems((item) => partialMetadata(item.object)),
    )
  }
  if (needsNoConversion(definition)) return inJson(call, parts, definition.schema && wholeItems)
  return inJson(
    call,
    parts,
    computedItems((item) => convert(item.object, definition)),
  )
}

function tableResponse(
  call: Call,
  definition: ResourceDefinition,
  { items }: ListResult,
  { metadata }: Head,
): Response {
  const empty = tableOf(call, definition, [], metadata)
  const { group, version, kind, printer = printerFor(group, version, kind) } = definition
  const include = includedObject(call)
  const row = computedItems(({ object }) => tableRow(convert(object, definition), printer, include, call.nowMs))
  // The rows are last of what a Table says.
  return inJson(call, { head: JSON.stringify(empty).slice(0, -2), items, tail: ']}\n' }, row)
}

function yamlList(call: Call, definition: ResourceDefinition, { items }: ListResult, head: Head): Response {
  const begin = `${writeYaml(head)}\nitems:${items.length === 0 ? ' []' : '\n'}`
  const shown = computedItems(
    ({ object }) => (call.format.as ? partialMetadata(convert(object, definition)) : convert(object, definition)),
    (made) => `- ${writeYaml(made, '  ')}`,
  )
  return streamed(call, 'yaml', listChunks({ head: begin, items, tail: '\n', isInLines: true }, shown))
}

/** Its length stands at the beginning: it is made before it is sent. */
async function protobufList(
  call: Call,
  definition: ResourceDefinition,
  { items }: ListResult,
  head: Head,
  schema: Schema,
): Promise<Response> {
  const shown = (some: typeof items) => {
    const objects = some.map((item) => convert(item.object, definition))
    return call.format.as ? objects.map(partialMetadata) : objects
  }
  const message = [encodePart({ metadata: head.metadata }, schema)]
  for (let from = 0; from < items.length; from += computedPerChunk) {
    if (from > 0) await call.seat?.proceed(chunkUs)
    message.push(encodePart({ items: shown(items.slice(from, from + computedPerChunk)) }, schema))
  }
  const length = message.reduce((sum, part) => sum + part.length, 0)
  const [before, after] = envelopeAround({ ...head }, length)
  return streamed(call, 'protobuf', joined([before, ...message, after]))
}
