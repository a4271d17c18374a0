import { decodeBody, enforceFieldValidation } from '../../codec/body.ts'
import { ApiError } from '../../object/api-error.ts'
import type { ApiObject } from '../../object/object.ts'
import { badRequest } from '../../object/status.ts'
import type { GroupVersionKind } from '../../schema/schema.ts'
import type { Call } from './call.ts'
import type { RequestInfo } from './request-info.ts'

/** The whole body, which arrived before the request got its seat. Throws ApiError 413 when it was over the limit. */
export function bodyBytes({ upload }: Call): Uint8Array {
  if (upload?.body instanceof ApiError) throw upload.body
  return upload?.body ?? new Uint8Array()
}

/** Upstream: EnsureObjectNamespaceMatchesRequestNamespace and checkName of k8s.io/apiserver/pkg. */
function checkPlace(
  { verb, name, namespace, isInNamespace }: RequestInfo,
  metadata: Partial<ApiObject['metadata']> = {},
): void {
  if (isInNamespace && metadata.namespace && metadata.namespace !== namespace) {
    throw badRequest('the namespace of the provided object does not match the namespace sent on the request')
  }
  if (verb !== 'update' || metadata.name === name) return
  // Whoever forgets the name may have forgotten the rest, which would then be emptied.
  if (metadata.name) {
    throw badRequest(`the name of the object (${metadata.name}) does not match the name on the URL (${name})`)
  }
  throw badRequest(`the name of the object (${name} based on URL) was undeterminable: name must be provided`)
}

/**
 * The body as an object of this kind, decoded anew at each call, since every attempt of a write changes it.
 * Reports unknown and duplicate fields as `fieldValidation` asks, once. Throws ApiError 400 for an object that is not
 * the one of the path; `also` is another apiVersion that it may say.
 */
export function readObject(call: Call, expected: GroupVersionKind, also?: string): () => ApiObject {
  const bytes = bodyBytes(call)
  const contentType = call.request.headers.get('content-type') ?? 'application/json'
  const decode = () => decodeBody(bytes, contentType, expected, also)
  const first = decode()
  for (const warning of enforceFieldValidation(first, expected, call.fieldValidation)) call.warn(warning)
  let unused: ApiObject | undefined = first.object as ApiObject
  call.info.auditContext?.logRequestObject(unused, expected)
  checkPlace(call.info, unused.metadata)
  return () => {
    const object = unused ?? (decode().object as ApiObject)
    unused = undefined
    return object
  }
}
