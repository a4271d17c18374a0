import { podSecurityConfiguration } from '../../../../../api/admission/pod-security/configuration.ts'
import { policyOf, prefix } from '../../../../../api/admission/pod-security/policy.ts'
import { uncovered } from '../../../../../api/auth/policy-rule.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  clusterrolebindings,
  clusterroles,
  namespaces,
  rolebindings,
  roles,
} from '../../../../../api/schema/generated/resources.ts'
import type { Role, RoleBinding } from '../../../../../api/schema/generated/types/rbac-v1.ts'
import { rolesOf } from '../../../access/users/index.ts'

interface Grant {
  user: string
  role: string
  namespace?: string | undefined
}

/** Warnings about what the user can do beyond what the role's name suggests. */
export function grantNotes(view: ClusterView, grant: Grant): string[] {
  const { user, role, namespace } = grant
  const bindings = [clusterrolebindings, rolebindings].flatMap((ref) => view.list(ref)) as unknown as RoleBinding[]
  const others = rolesOf({ name: user, groups: [] }, bindings).filter(
    (one) => one !== (namespace ? `${namespace}/${role}` : role),
  )
  const kept = `${user} also has these roles from earlier bindings: ${others.join(', ')}. To take one away, delete its binding`
  return [...(others.length > 0 ? [kept] : []), ...rootNotes(view, grant)]
}

function rootNotes(view: ClusterView, { user, role, namespace }: Grant): string[] {
  const stored = view.get(clusterroles, '', role) ?? view.get(roles, namespace ?? '', role)
  const rules = (stored?.object as Role | undefined)?.rules ?? []
  const allows = (verb: string, resource: string, group = ''): boolean =>
    uncovered(rules, [{ verbs: [verb], apiGroups: [group], resources: [resource] }]).length === 0
  if (!allows('create', 'pods') && !allows('create', 'deployments', 'apps')) return []
  const root = 'which gives root on the servers'
  if (namespace === undefined)
    return role === 'cluster-admin' ? [] : [`${user} can run pods in kube-system, ${root}: limit the role with -n`]
  if (allows('patch', 'namespaces') || allows('update', 'namespaces'))
    return [
      `${user} can turn off Pod Security in ${namespace} and run privileged pods, ${root}: use the role admin instead`,
    ]
  const { defaults, exemptions } = podSecurityConfiguration.in(view)
  const risk = `${user} can run privileged pods in ${namespace}, ${root}`
  if (exemptions.namespaces.includes(namespace) || exemptions.usernames.includes(user))
    return [`${risk}: remove the exemption from the ConfigMap kube-system/admission-configuration`]
  const { enforce } = policyOf(view.get(namespaces, '', namespace)?.object.metadata.labels, defaults)
  return enforce.level === 'privileged'
    ? [`${risk}: to prevent that, run kubectl label --overwrite namespace ${namespace} ${prefix}enforce=baseline`]
    : []
}
