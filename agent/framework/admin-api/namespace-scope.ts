/** The form of a call for the users of one namespace. Pure. */
import { badRequest } from '../../../api/object/status.ts'
import { dnsLabel, dnsSubdomain } from '../../../api/schema/validation/rule/format.ts'
import type { NamespacePart } from '../admin-call/policy.ts'

export interface NamespaceScope {
  namespace: string
  /** The request for the handler. */
  fields: object
  /** The API request that RBAC must allow. */
  method: 'GET' | 'POST'
  path: string
}

/**
 * Undefined if the request has no such form. Throws ApiError if it is invalid.
 * @param chosen must agree with the request
 * @param fallback applies if nothing else names a namespace
 */
export function namespaceScope(
  part: NamespacePart,
  request: Record<string, unknown>,
  { chosen, fallback }: { chosen?: string; fallback?: string },
): NamespaceScope | undefined {
  const { groupPath, resource, subresource, readSubresource, objectField, fields = [], select } = part
  const given = Object.keys(request).filter((key) => request[key] !== null)
  if (!given.every((key) => ['namespace', objectField, ...fields].includes(key))) return undefined
  const object = (objectField && request[objectField]) ?? undefined
  const [ofObject, name, ...rest] = typeof object === 'string' ? object.split('/') : []
  const isNamed = name !== undefined && rest.length === 0 && dnsSubdomain(name).length === 0
  if (!isNamed && (object !== undefined || subresource)) return undefined
  const named = new Set([chosen, request.namespace ?? undefined, ofObject].filter((one) => one !== undefined))
  if (named.size > 1) throw badRequest('the request names two different namespaces')
  const [namespace = fallback] = named
  if (namespace === undefined) return undefined
  if (typeof namespace !== 'string' || dnsLabel(namespace).length > 0)
    throw badRequest('the name of the namespace is not valid')
  const path = `${groupPath}/namespaces/${namespace}/${resource}`
  // No object has the name `*`, so a role for some named objects does not suffice.
  const readPath = readSubresource ? `${path}/*/${readSubresource}` : path
  return {
    namespace,
    fields: select ? request : { ...request, namespace },
    ...(subresource ? { method: 'POST', path: `${path}/${name}/${subresource}` } : { method: 'GET', path: readPath }),
  }
}
