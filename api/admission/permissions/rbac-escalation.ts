import type { Authorizer, PolicyRule } from '../../auth/authorizer.ts'
import { ruleText, uncovered } from '../../auth/policy-rule.ts'
import type { Attributes } from '../../object/access-attributes.ts'
import { isEqualJson } from '../../object/json-value.ts'
import type { ApiObject } from '../../object/object.ts'
import { forbidden, notFound } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { WriteContext } from '../../resource/definition.ts'
import type { ClusterRole } from '../../schema/generated/types/rbac-v1.ts'

const group = 'rbac.authorization.k8s.io'
/** The most missing permissions that an error lists. */
const maxShown = 100

/** What the check asks of the authorizer. */
export interface EscalationAuthorizer extends Authorizer {
  rulesOfRole(kind: string, namespace: string, name: string): PolicyRule[] | undefined
}

/**
 * Prevents privilege escalation. To write a role, a user must hold its rules or have `escalate`. To bind a role, a user
 * must hold its rules or have `bind`. Upstream: pkg/registry/rbac/role/policybased, rolebinding/policybased.
 */
export function checkEscalation(authorizer: EscalationAuthorizer, request: AdmissionRequest, object: ApiObject): void {
  const { definition, current } = request
  if (definition.group !== group || (current && isOnlyCollected(object, current))) return
  const { resource } = definition
  if (resource === 'roles' || resource === 'clusterroles') checkRole(authorizer, request, object)
  else checkBinding(authorizer, request, object)
}

/** Nothing but what says when an object may go has changed. Upstream: IsOnlyMutatingGCFields. */
function isOnlyCollected(object: ApiObject, current: ApiObject): boolean {
  const rest = ({ metadata, ...others }: ApiObject) => {
    const { ownerReferences: _1, finalizers: _2, managedFields: _3, resourceVersion: _4, ...kept } = metadata
    return { ...others, metadata: kept }
  }
  return isEqualJson(rest(object), rest(current))
}

function checkRole(authorizer: EscalationAuthorizer, request: AdmissionRequest, object: ApiObject): void {
  const { context, definition, namespace, name, current, isNamed } = request
  // The path of a POST names no role: who may escalate some by their names makes none.
  const named = current || isNamed ? name : ''
  if (may(authorizer, context, 'escalate', definition.resource, namespace, named)) return
  refuseUncovered(authorizer, request, (object.rules ?? []) as PolicyRule[])
  // An aggregated role can gain any permission, so it requires full permissions, which include `escalate`.
  if (isGathering(object) || (current && isGathering(current))) {
    throw forbidden(definition, name, 'must have cluster-admin privileges to use the aggregationRule')
  }
}

function isGathering(role: ApiObject): boolean {
  const { clusterRoleSelectors = [] } = (role as ClusterRole).aggregationRule ?? {}
  return clusterRoleSelectors.length > 0
}

function checkBinding(authorizer: EscalationAuthorizer, request: AdmissionRequest, object: ApiObject): void {
  const { context, namespace, view } = request
  const { kind, name } = object.roleRef as { kind: string; name: string }
  const resource = kind === 'ClusterRole' ? 'clusterroles' : 'roles'
  if (may(authorizer, context, 'bind', resource, namespace, name)) return
  // A role that comes in the same transaction is not known to the authorizer yet.
  const staged = context.isStaged && kind === 'Role' && view.get({ group, resource }, namespace, name)
  const rules = staged ? ((staged.object.rules ?? []) as PolicyRule[]) : authorizer.rulesOfRole(kind, namespace, name)
  if (!rules) throw notFound({ group, resource, kind }, name)
  refuseUncovered(authorizer, request, rules)
}

function may(
  authorizer: Authorizer,
  { user }: WriteContext,
  verb: string,
  resource: string,
  namespace: string,
  name: string,
): boolean {
  const attributes: Attributes = {
    user,
    verb,
    isResource: true,
    group,
    version: 'v1',
    resource,
    subresource: '',
    namespace,
    name,
    path: '',
  }
  return authorizer.authorize(attributes).allowed
}

function refuseUncovered(authorizer: Authorizer, request: AdmissionRequest, rules: PolicyRule[]): void {
  const { context, definition, namespace, name } = request
  const { user } = context
  const missing = uncovered(authorizer.rulesFor(user, namespace), rules)
  if (missing.length === 0) return
  const groups = JSON.stringify(user.groups)
  const who = `user "${user.name}" (groups=${groups})`
  throw forbidden(
    definition,
    name,
    `${who} is attempting to grant RBAC permissions not currently held:\n${missing.slice(0, maxShown).map(ruleText).join('\n')}`,
  )
}
