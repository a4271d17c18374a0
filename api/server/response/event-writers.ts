import { encodeWatchFrame } from '../../codec/protobuf/protobuf.ts'
import type { ApiObject } from '../../object/object.ts'
import { convert, needsNoConversion, servedItem } from '../../resource/conversion.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import type { SeenEvent } from '../../resource/read/watch.ts'
import { apiVersionOf } from '../../schema/resource.ts'
import { schemaFor } from '../../schema/schema.ts'
import type { Call } from '../request/call.ts'
import { partialMetadata } from './partial-metadata.ts'
import { tableOf } from './respond.ts'
import { type EventWriter, jsonNothing } from './watch-stream.ts'

const initialEnd = { 'k8s.io/initial-events-end': 'true' }
const metadataKind = { group: 'meta.k8s.io', version: 'v1', kind: 'PartialObjectMetadata' }

/** The writer for what the client accepts; `nowMs` says how old an object is at its event. */
export function eventWriterFor(call: Call, definition: ResourceDefinition, nowMs: () => number): EventWriter {
  const { format } = call
  if (format.as === 'Table') return tableWriter(call, definition, nowMs)
  if (format.as && format.mediaType === 'protobuf') {
    return sharing('protobuf metadata', protobufWriter(definition, partialMetadata, metadataKind))
  }
  if (format.as) {
    return sharing('metadata', objectWriter(definition, partialMetadata, 'PartialObjectMetadata', 'meta.k8s.io/v1'))
  }
  const apiVersion = apiVersionOf(definition.group, definition.version)
  // A kind that is not built in has no field numbers: it comes as JSON, as upstream's custom resources.
  const isBinary = format.mediaType === 'protobuf' && !definition.schema
  if (isBinary) return sharing(`protobuf ${apiVersion}`, protobufWriter(definition))
  const writer = objectWriter(definition, (object) => object, definition.kind, apiVersion)
  return sharing(
    `json ${apiVersion}`,
    needsNoConversion(definition) ? { ...writer, event: storedFrameOf(definition) } : writer,
  )
}

/** Serialises an event once for all watches of this form that see it unchanged. */
function sharing(form: string, writer: EventWriter): EventWriter {
  return {
    ...writer,
    event(seen) {
      const { type, shared } = seen
      if (shared?.type !== type) return writer.event(seen)
      shared.frames ??= new Map()
      const known = shared.frames.get(form)
      if (known) return known as Buffer
      const frame = writer.event(seen)
      shared.frames.set(form, frame)
      return frame
    },
  }
}

function line(value: object): Buffer {
  return Buffer.from(`${JSON.stringify(value)}\n`)
}

/** The frame of an event as JSON, of the object as it is stored. */
const storedFrameOf =
  (definition: ResourceDefinition) =>
  ({ type, item }: SeenEvent): Buffer => {
    const json = servedItem(item, definition).json()
    return Buffer.concat([Buffer.from(`{"type":"${type}","object":`), json, Buffer.from('}\n')])
  }

function bookmarkObject(kind: string, apiVersion: string, revision: number, isInitialEnd: boolean): object {
  const annotations = isInitialEnd ? initialEnd : undefined
  return { kind, apiVersion, metadata: { resourceVersion: String(revision), creationTimestamp: null, annotations } }
}

function objectWriter(
  definition: ResourceDefinition,
  view: (object: ApiObject) => object,
  kind: string,
  apiVersion: string,
): EventWriter {
  return {
    contentType: 'application/json',
    nothing: jsonNothing,
    event: ({ type, item }) => line({ type, object: view(convert(servedItem(item, definition).object, definition)) }),
    bookmark: (revision, isInitialEnd) =>
      line({ type: 'BOOKMARK', object: bookmarkObject(kind, apiVersion, revision, isInitialEnd) }),
    error: (status) => line({ type: 'ERROR', object: status }),
  }
}

function tableWriter(call: Call, definition: ResourceDefinition, nowMs: () => number): EventWriter {
  let isFirst = true
  const apiVersion = apiVersionOf(definition.group, definition.version)
  const tableWith = (object: ApiObject, revision: number) => {
    const table = tableOf(call, definition, [object], { resourceVersion: String(revision) }, isFirst, nowMs())
    isFirst = false
    return table
  }
  return {
    contentType: 'application/json',
    nothing: jsonNothing,
    event: ({ type, item }) =>
      line({ type, object: tableWith(convert(servedItem(item, definition).object, definition), item.revision) }),
    bookmark(revision, isInitialEnd) {
      const object = bookmarkObject(definition.kind, apiVersion, revision, isInitialEnd) as ApiObject
      return line({ type: 'BOOKMARK', object: tableWith(object, revision) })
    },
    error: (status) => line({ type: 'ERROR', object: status }),
  }
}

function protobufWriter(
  definition: ResourceDefinition,
  view: (object: ApiObject) => object = (object) => object,
  { group, version, kind }: typeof metadataKind = definition,
): EventWriter {
  const schema = schemaFor(group, version, kind)!
  const statusSchema = schemaFor('', 'v1', 'Status')!
  return {
    contentType: 'application/vnd.kubernetes.protobuf;stream=watch',
    nothing: undefined,
    event: ({ type, item }) =>
      encodeWatchFrame(type, { ...view(convert(servedItem(item, definition).object, definition)) }, schema),
    bookmark(revision, isInitialEnd) {
      const object = bookmarkObject(kind, apiVersionOf(group, version), revision, isInitialEnd)
      return encodeWatchFrame('BOOKMARK', object as Record<string, unknown>, schema)
    },
    error: (status) => encodeWatchFrame('ERROR', status as unknown as Record<string, unknown>, statusSchema),
  }
}
