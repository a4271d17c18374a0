import type { Attributes } from '../object/access-attributes.ts'
import { ApiError } from '../object/api-error.ts'
import { forbidden } from '../object/status.ts'
import type { UserInfo } from '../object/user.ts'

export interface Decision {
  allowed: boolean
  /** Why, for reviews and messages. */
  reason: string
}

export interface PolicyRule {
  verbs: string[]
  apiGroups?: string[]
  resources?: string[]
  resourceNames?: string[]
  nonResourceURLs?: string[]
}

export interface Authorizer {
  authorize(attributes: Attributes): Decision
  /** What this user may do in a namespace, for SelfSubjectRulesReview. */
  rulesFor(user: UserInfo, namespace: string): PolicyRule[]
}

/** Members of system:masters may do everything, whatever the roles say (upstream: the privileged group authorizer). */
export const privilegedGroup = 'system:masters'

/** The one definition of a cluster administrator: a user who may use all verbs on all resources. */
export function isAdministrator(authorizer: Authorizer, user: UserInfo): boolean {
  const scope = { version: '', subresource: '', namespace: '', name: '', path: '' }
  return authorizer.authorize({ user, verb: '*', isResource: true, group: '*', resource: '*', ...scope }).allowed
}

/** The 403 of a request that no role allows. Upstream: responsewriters.ForbiddenStatusError. */
export function notAllowed(attributes: Attributes, reason = ''): ApiError {
  const text = `${whatCannotBeDone(attributes)}${reason === '' ? '' : `: ${reason}`}`
  const { isResource, group, resource, name } = attributes
  if (!isResource) return new ApiError(403, 'Forbidden', `forbidden: ${text}`)
  return forbidden({ group, resource, kind: '' }, name, text)
}

function whatCannotBeDone({ user, verb, isResource, path, group, resource, subresource, namespace }: Attributes) {
  if (!isResource) return `User "${user.name}" cannot ${verb} path "${path}"`
  const what = subresource === '' ? resource : `${resource}/${subresource}`
  const where = namespace === '' ? 'at the cluster scope' : `in the namespace "${namespace}"`
  return `User "${user.name}" cannot ${verb} resource "${what}" in API group "${group}" ${where}`
}
