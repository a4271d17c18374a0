import type { Authorizer } from '../../auth/authorizer.ts'
import type { ResourceRef } from '../../object/resource-ref.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'

/** Why the request's user may not apply the verb to a cluster-scoped object, and what to do. */
export function missingPermission(
  authorizer: Authorizer,
  { context: { user, isTrusted } }: AdmissionRequest,
  verb: string,
  { group, version, resource }: ResourceRef,
  name: string,
): string | undefined {
  const object = { isResource: true, group, version, resource, subresource: '', namespace: '', name, path: '' }
  if (isTrusted || authorizer.authorize({ user, verb, ...object }).allowed) return undefined
  return `that needs the verb "${verb}" on ${resource}.${group}/${name}: ask a cluster administrator`
}
