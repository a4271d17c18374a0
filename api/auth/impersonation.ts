import { percentDecoded } from '../object/percent-decoded.ts'
import { badRequest } from '../object/status.ts'
import { credentialOf, type UserInfo } from '../object/user.ts'
import { dnsLabel, dnsSubdomain } from '../schema/validation/rule/format.ts'
import { type Authorizer, notAllowed } from './authorizer.ts'

/**
 * The user that a request is made as: its caller, or another that the caller may impersonate.
 * Upstream: k8s.io/apiserver/pkg/endpoints/filters/impersonation. Throws ApiError 403, 400.
 */
export function impersonated(caller: UserInfo, headers: Headers, authorizer: Authorizer): UserInfo {
  const name = headers.get('impersonate-user')
  const groups = valuesOf(headers.get('impersonate-group'))
  const uid = headers.get('impersonate-uid')
  const extra = extraOf(headers)
  if (!name) {
    if (groups.length > 0 || uid || Object.keys(extra).length > 0) {
      throw badRequest('requested impersonation of groups, uid or extra without impersonating a user')
    }
    return caller
  }
  const check = (group: string, resource: string, subresource: string, value: string, namespace = '') => {
    const attributes = {
      user: caller,
      verb: 'impersonate',
      isResource: true,
      version: 'v1',
      path: '',
      group,
      resource,
      subresource,
      name: value,
      namespace,
    }
    if (!authorizer.authorize(attributes).allowed) throw notAllowed(attributes)
  }
  const account = accountOf(name)
  if (account) check('', 'serviceaccounts', '', account.name, account.namespace)
  else check('', 'users', '', name)
  for (const group of groups) check('', 'groups', '', group)
  if (uid) check('authentication.k8s.io', 'uids', '', uid)
  for (const [key, values] of Object.entries(extra)) {
    for (const value of values) check('authentication.k8s.io', 'userextras', key, value)
  }
  const own =
    groups.length > 0 || !account ? groups : ['system:serviceaccounts', `system:serviceaccounts:${account.namespace}`]
  const isUnauthenticated = name === 'system:anonymous' || groups.includes('system:unauthenticated')
  const last = isUnauthenticated ? 'system:unauthenticated' : 'system:authenticated'
  return { name, uid: uid ?? undefined, groups: [...new Set([...own, last])], extra, credential: credentialOf(caller) }
}

/** Upstream: serviceaccount.SplitUsername. */
export function accountOf(user: string): { namespace: string; name: string } | undefined {
  const [, namespace, name] = /^system:serviceaccount:([^:]+):([^:]+)$/.exec(user) ?? []
  if (!namespace || !name) return undefined
  return dnsLabel(namespace).length + dnsSubdomain(name).length === 0 ? { namespace, name } : undefined
}

/** Those of a header that came several times, as `Headers` joins them; names of groups may have commas in them. */
function valuesOf(header: string | null): string[] {
  return header === null ? [] : header.split(', ')
}

function extraOf(headers: Headers): Record<string, string[]> {
  const extra = new Map<string, string[]>()
  headers.forEach((value, header) => {
    if (!header.startsWith('impersonate-extra-')) return
    // What is no escape stands for itself. Upstream: unescapeExtraKey.
    const key = percentDecoded(header.slice('impersonate-extra-'.length))
    extra.set(key, [...(extra.get(key) ?? []), ...valuesOf(value)])
  })
  return Object.fromEntries(extra)
}
