import { duplicateField, unknownField } from '../../codec/body.ts'
import { DecodeError, duplicateFields, parseJson } from '../../codec/json/json.ts'
import { parseYaml } from '../../codec/yaml/yaml.ts'
import { ApiError } from '../../object/api-error.ts'
import { badRequest } from '../../object/status.ts'
import { patchTypesOf } from '../../patch/media-types.ts'
import type { PatchDocument } from '../../resource/write/patch.ts'
import type { Resource } from '../../schema/resource.ts'
import type { Call } from './call.ts'
import { isTrue } from './query.ts'

/** Throws ApiError 415 for a kind of patch that the resource does not take, 400 for one that cannot be read. */
export function parsePatch(call: Call, bytes: Uint8Array, resource: Resource): PatchDocument {
  const known = patchTypesOf(resource)
  const mediaType = (call.request.headers.get('content-type') ?? '').split(';')[0]!.trim().toLowerCase()
  const type = known.get(mediaType)
  if (!type) {
    throw new ApiError(
      415,
      'UnsupportedMediaType',
      `the body of the request was in an unknown format - accepted media types include: ${[...known.keys()].join(', ')}`,
    )
  }
  if (type !== 'apply') {
    if (call.query.has('force'))
      throw badRequest(
        'PatchOptions.meta.k8s.io "" is invalid: force: Forbidden: may not be specified for non-apply patch',
      )
  } else if (!call.query.get('fieldManager')) {
    throw new ApiError(
      422,
      'Invalid',
      'PatchOptions.meta.k8s.io "" is invalid: fieldManager: Required value: is required for apply patch',
    )
  }
  const parsed = parseBody(type, bytes)
  call.info.auditContext?.logPatch(parsed.body)
  return {
    type,
    ...parsed,
    force: isTrue(call.query, 'force'),
    fieldValidation: call.fieldValidation,
  }
}

function parseBody(type: PatchDocument['type'], bytes: Uint8Array): Pick<PatchDocument, 'body' | 'strictErrors'> {
  try {
    if (type === 'apply') {
      const { value, duplicateKeys } = parseYaml(bytes)
      return { body: value, strictErrors: duplicateKeys }
    }
    const text = new TextDecoder().decode(bytes)
    const parsed = parseJson(text)
    const errors = duplicateFields(text, parsed).map(duplicateField)
    if (type !== 'json') return { body: parsed.value, strictErrors: errors }
    const ofPatch = [...errors, ...unknownOfOperations(parsed.value)]
    return { body: parsed.value, strictErrors: ofPatch.map((error) => `json patch ${error}`) }
  } catch (error) {
    if (error instanceof DecodeError) throw badRequest(error.message)
    throw error
  }
}

const operationFields = new Set(['op', 'path', 'from', 'value'])

function unknownOfOperations(operations: unknown): string[] {
  if (!Array.isArray(operations)) return []
  return operations.flatMap((operation, at) => {
    const names = Object.keys(Object(operation)).filter((name) => !operationFields.has(name))
    return names.map((name) => unknownField(`[${at}].${name}`))
  })
}
