/**
 * RBAC verbs that allow one fixed patch. The verb `patch` would let an operator relabel a Node or replace a workload's image,
 * which leads to root.
 */
import type { Authorizer } from '../../auth/authorizer.ts'
import { forbidden } from '../../object/status.ts'
import { bodyBytes } from './body.ts'
import type { Call } from './call.ts'

export interface NarrowPatch {
  verb: string
  /** The whole body, as kubectl and the dashboard send it. */
  body: RegExp
}

const cordon: NarrowPatch = { verb: 'cordon', body: /^\{"spec":\{"unschedulable":(true|false|null)\}\}$/ }
const restart: NarrowPatch = {
  verb: 'restart',
  body: /^\{"spec":\{"template":\{"metadata":\{"annotations":\{"kubectl\.kubernetes\.io\/restartedAt":"[\dTZ:.+-]{1,40}"\}\}\}\}\}$/,
}
const byResource = new Map([
  ['/nodes', cordon],
  ['apps/daemonsets', restart],
  ['apps/deployments', restart],
  ['apps/statefulsets', restart],
])

/** Undefined unless the request is a patch that only such a verb allows. */
export function narrowPatchOf(authorizer: Authorizer, call: Call): NarrowPatch | undefined {
  const { verb, group, resource, subresource } = call.info
  const narrow = verb === 'patch' && subresource === '' ? byResource.get(`${group}/${resource}`) : undefined
  if (!narrow || authorizer.authorize(call.attributes()).allowed) return undefined
  return authorizer.authorize(call.attributes(narrow.verb)).allowed ? narrow : undefined
}

/** Throws ApiError 403 for any other patch. Server-side apply could remove fields, even with the same body. */
export function assertNarrow(call: Call, { verb, body }: NarrowPatch): void {
  const isMerge = /^application\/(strategic-)?merge-patch\+json(;|$)/.test(
    call.request.headers.get('content-type') ?? '',
  )
  if (isMerge && body.test(new TextDecoder().decode(bodyBytes(call)))) return
  const { group, resource, name } = call.info
  throw forbidden(
    { group, resource, kind: '' },
    name,
    `User "${call.user.name}" can only ${verb} it: other changes need the verb "patch"`,
  )
}
