import { decodeBody, enforceFieldValidation } from '../../../../../api/codec/body.ts'
import { validateCustom } from '../../../../../api/custom/validate.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { invalid } from '../../../../../api/object/status.ts'
import type { Resource } from '../../../../../api/schema/resource.ts'
import { bodyBytes } from '../../../../../api/server/request/body.ts'
import type { Call } from '../../../../../api/server/request/call.ts'

/** The validated body of a request for a kind that is not stored. Throws ApiError. */
export function readRequestObject(call: Call, resource: Resource): ApiObject {
  call.requirePlainFormat()
  const contentType = call.request.headers.get('content-type') || 'application/json'
  const decoded = decodeBody(bodyBytes(call), contentType, resource)
  // Always strict: a misspelled `objects` would restore a whole namespace.
  enforceFieldValidation(decoded, resource, 'Strict')
  const object = { metadata: {}, ...(decoded.object as object) } as ApiObject
  call.info.auditContext?.logRequestObject(object, resource)
  const rules = { namespaced: false, schema: () => resource.schema!.structural!.root, scale: undefined }
  const causes = validateCustom(rules, { ...object, metadata: { name: resource.singular } }, undefined)
  if (causes.length > 0) throw invalid(resource, '', causes)
  return object
}
