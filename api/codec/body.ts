/** Request bodies to objects of a kind, in whichever encoding they come; and what strict validation finds in them. */
import { ApiError } from '../object/api-error.ts'
import type { JsonObject } from '../object/json-value.ts'
import { ConformError, conform } from '../schema/conform.ts'
import { apiVersionOf, parseApiVersion } from '../schema/resource.ts'
import { type GroupVersionKind, type Schema, schemaFor, schemaOfKind } from '../schema/schema.ts'
import { DecodeError, faultyFields, parseJson } from './json/json.ts'
import { decodeMessageOf, openEnvelope, protobufMediaType } from './protobuf/protobuf.ts'
import { WireError } from './protobuf/wire.ts'
import { parseYaml } from './yaml/yaml.ts'

interface DecodedBody {
  /** Conformed, with apiVersion and kind set. */
  object: JsonObject
  schema: Schema
  /** What `fieldValidation` is about: `unknown field "spec.foo"`, `duplicate field "spec.replicas"`. */
  strictErrors: string[]
}

export type FieldValidation = 'Ignore' | 'Warn' | 'Strict'

const decoder = new TextDecoder()

/** The media types that `decodeBody` takes. */
const bodyMediaTypes = ['application/json', 'application/yaml', protobufMediaType] as const

/**
 * The object of a create or update, or the options of a delete. `expected` is the kind that the path asks for; a body
 * that does not name its kind is taken for it; `also` is another apiVersion of the same fields. Throws ApiError: 415 for an encoding we do not read, 400 for the rest.
 */
export function decodeBody(
  bytes: Uint8Array,
  contentType: string,
  expected: GroupVersionKind,
  also?: string,
): DecodedBody {
  const mediaType = contentType.split(';')[0]!.trim().toLowerCase()
  try {
    const raw = readValue(bytes, mediaType, expected, also)
    const { object, schema, keyCount, unknownFields } = conformValue(raw.value, expected, also)
    return { object, schema, strictErrors: raw.strictErrors(keyCount, unknownFields) }
  } catch (error) {
    if (error instanceof DecodeError || error instanceof WireError) throw badRequest(error.message)
    throw error
  }
}

interface RawValue {
  value: unknown
  /** Given how many keys the parsed value has, and those of them that the kind does not know. */
  strictErrors(keyCount: number, unknownFields: string[]): string[]
}

export const unknownField = (path: string) => `unknown field ${JSON.stringify(path)}`
export const duplicateField = (path: string) => `duplicate field ${JSON.stringify(path)}`

function readValue(bytes: Uint8Array, mediaType: string, expected: GroupVersionKind, also?: string): RawValue {
  if (mediaType === protobufMediaType) return { value: readProtobuf(bytes, expected, also), strictErrors: () => [] }
  if (mediaType === 'application/yaml') {
    const { value, duplicateKeys } = parseYaml(bytes)
    return { value, strictErrors: (_, unknown) => [...duplicateKeys, ...unknown.map(unknownField)] }
  }
  if (mediaType !== 'application/json' && mediaType !== '') {
    throw new ApiError(
      415,
      'UnsupportedMediaType',
      `the body of the request was in an unknown format - accepted media types include: ${bodyMediaTypes.join(', ')}`,
    )
  }
  const text = decoder.decode(bytes)
  const { value, keyCount } = parseJson(text)
  const strictErrors = (parsedCount: number, unknown: string[]) => {
    if (parsedCount === keyCount) return unknown.map(unknownField)
    const faults = faultyFields(text, unknown)
    return faults.map(({ path, isDuplicate }) => (isDuplicate ? duplicateField(path) : unknownField(path)))
  }
  return { value, strictErrors }
}

function readProtobuf(bytes: Uint8Array, expected: GroupVersionKind, also?: string): JsonObject {
  const envelope = openEnvelope(bytes)
  if (envelope.apiVersion === also) envelope.apiVersion = ''
  envelope.apiVersion ||= apiVersionOf(expected.group, expected.version)
  envelope.kind ||= expected.kind
  const { group, version } = parseApiVersion(envelope.apiVersion)
  const schema = schemaFor(group, version, envelope.kind)
  if (!schema) throw notRegistered(envelope.kind, envelope.apiVersion)
  return decodeMessageOf(envelope, schema)
}

/** Gives a parsed value the shape of the kind it says it is. Throws ApiError (400) when that is not the one expected. */
export function conformValue(value: unknown, expected: GroupVersionKind, also?: string) {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw badRequest(`couldn't get version/kind; json parse error: the body must be an object`)
  }
  const wanted = apiVersionOf(expected.group, expected.version)
  const { apiVersion = wanted, kind = expected.kind } = value as JsonObject
  if (typeof apiVersion !== 'string' || typeof kind !== 'string') {
    throw badRequest("couldn't get version/kind; json parse error: apiVersion and kind must be strings")
  }
  checkKind(apiVersion === also ? wanted : apiVersion || wanted, kind || expected.kind, wanted, expected)
  const schema = schemaOfKind(expected)
  if (!schema) throw notRegistered(kind, apiVersion)
  try {
    const { object: fields, unknownFields, keyCount } = conform(value, schema)
    // apiVersion and kind come first, and replace those of the body.
    const object: JsonObject = { apiVersion, kind, ...fields }
    object.apiVersion = wanted
    object.kind = expected.kind
    return { object, unknownFields, keyCount, schema }
  } catch (error) {
    if (!(error instanceof ConformError)) throw error
    throw badRequest(cannotBeHandled(expected, error.message))
  }
}

/** meta/v1's options may name any group-version. */
function checkKind(apiVersion: string, kind: string, wanted: string, expected: GroupVersionKind): void {
  if (kind !== expected.kind) {
    const { group, version } = parseApiVersion(apiVersion)
    if (!schemaFor(group, version, kind)) throw notRegistered(kind, apiVersion)
    throw badRequest(
      `${kind} in version ${JSON.stringify(version)} cannot be handled as a ${expected.kind}: wrong kind`,
    )
  }
  if (apiVersion !== wanted && !expected.kind.endsWith('Options')) {
    throw badRequest(`the API version in the data (${apiVersion}) does not match the expected API version (${wanted})`)
  }
}

function notRegistered(kind: string, apiVersion: string): ApiError {
  return badRequest(`no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in scheme`)
}

function badRequest(message: string): ApiError {
  return new ApiError(400, 'BadRequest', message)
}

function cannotBeHandled({ kind, version }: GroupVersionKind, reason: string): string {
  return `${kind} in version ${JSON.stringify(version)} cannot be handled as a ${kind}: ${reason}`
}

/** Applies `fieldValidation`: returns the warnings to send, or throws ApiError (400) for Strict. */
export function enforceFieldValidation(decoded: DecodedBody, gvk: GroupVersionKind, mode: FieldValidation): string[] {
  if (mode === 'Ignore' || decoded.strictErrors.length === 0) return []
  if (mode === 'Warn') return decoded.strictErrors
  throw badRequest(cannotBeHandled(gvk, `strict decoding error: ${decoded.strictErrors.join(', ')}`))
}
