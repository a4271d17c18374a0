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
import { settingsNamespace } from '../../../../framework/settings.ts'
import { rolesOf } from '../../../access/users/index.ts'

export interface Grant {
  user: string
  role: string
  namespace?: string | undefined
}

export const bindingsIn = (view: ClusterView): RoleBinding[] =>
  [clusterrolebindings, rolebindings].flatMap((ref) => view.list(ref)) as unknown as RoleBinding[]

/** Warnings about what the user can do beyond what the role's name suggests. */
export function grantNotes(view: ClusterView, grant: Grant): string[] {
  const { user, role, namespace } = grant
  const others = rolesOf({ name: user, groups: [] }, bindingsIn(view)).filter(
    (one) => one !== (namespace ? `${namespace}/${role}` : role),
  )
  const kept = `${user} also has these roles from earlier bindings: ${others.join(', ')}. To take one away, delete its binding`
  const root = rootNote(view, grant)
  return [...(others.length > 0 ? [kept] : []), ...(root ? [root.text] : [])]
}

export function permits(
  view: ClusterView,
  { role, namespace }: Grant,
  verb: string,
  resource: string,
  group = '',
): boolean {
  const stored = view.get(clusterroles, '', role) ?? view.get(roles, namespace ?? '', role)
  const rules = (stored?.object as Role | undefined)?.rules ?? []
  return uncovered(rules, [{ verbs: [verb], apiGroups: [group], resources: [resource] }]).length === 0
}

export const runsPods = (view: ClusterView, grant: Grant): boolean =>
  permits(view, grant, 'create', 'pods') || permits(view, grant, 'create', 'deployments', 'apps')

/** How the role amounts to root although its name does not say so. `needsBaseline`: Pod Security would prevent that. */
export function rootNote(view: ClusterView, grant: Grant): { text: string; needsBaseline?: true } | undefined {
  const { user, role, namespace } = grant
  if (!runsPods(view, grant) || (namespace === undefined && role === 'cluster-admin')) return undefined
  const root = 'which gives root on the servers'
  if (namespace === undefined) return { text: `${user} can run pods in kube-system, ${root}: limit the role with -n` }
  if (namespace === settingsNamespace)
    return { text: `${user} can reach the cluster's settings in kube-system, ${root}: use another namespace` }
  if (['patch', 'update'].some((verb) => permits(view, grant, verb, 'namespaces')))
    return {
      text: `${user} can turn off Pod Security in ${namespace} and run privileged pods, ${root}: use the role admin instead`,
    }
  const { defaults, exemptions } = podSecurityConfiguration.in(view)
  const risk = `${user} can run privileged pods in ${namespace}, ${root}`
  if (exemptions.namespaces.includes(namespace) || exemptions.usernames.includes(user))
    return { text: `${risk}: remove the exemption from the ConfigMap kube-system/admission-configuration` }
  const { enforce } = policyOf(view.get(namespaces, '', namespace)?.object.metadata.labels, defaults)
  if (enforce.level !== 'privileged') return undefined
  const remedy = `to prevent that, run kubectl label --overwrite namespace ${namespace} ${prefix}enforce=baseline`
  return { text: `${risk}: ${remedy}`, needsBaseline: true }
}
