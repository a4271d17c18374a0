import { violationsOf } from '../../../../../api/admission/pod-security/checks.ts'
import { podSecurityConfiguration } from '../../../../../api/admission/pod-security/configuration.ts'
import { policyOf } from '../../../../../api/admission/pod-security/policy.ts'
import type { CheckedPod } from '../../../../../api/admission/pod-security/violation.ts'
import { baseline, enforceLabel, podOf } from '../../../../../api/admission/tenant/pod-grants.ts'
import { uncovered } from '../../../../../api/auth/policy-rule.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { qualifiedResource } from '../../../../../api/object/status.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import {
  clusterrolebindings,
  clusterroles,
  cronjobs,
  daemonsets,
  deployments,
  namespaces,
  pods,
  rolebindings,
  roles,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Role, RoleBinding } from '../../../../../api/schema/generated/types/rbac-v1.ts'
import { isFinished } from '../../../../control/object/pod.ts'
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
  return [...(others.length > 0 ? [kept] : []), ...(root ? [root] : [])]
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

export const workloads: ResourceRef[] = [deployments, statefulsets, daemonsets, cronjobs]

/** Names the first object of these kinds whose pods have reasons, and those reasons. */
export function firstWorkload(
  view: ClusterView,
  namespace: string,
  kinds: ResourceRef[],
  reasonsOf: (pod: CheckedPod) => string[],
): string | undefined {
  for (const ref of kinds)
    for (const object of view.list(ref, namespace)) {
      if (ref === pods && isFinished(object as Pod)) continue
      const reasons = reasonsOf(podOf(qualifiedResource(ref), object)!)
      if (reasons.length > 0) return `${ref.kind} ${object.metadata.name} (${reasons.join(', ')})`
    }
  return undefined
}

/** A hostPort gives a pod no access to its server. */
const hostAccessOf = (pod: CheckedPod): string[] =>
  violationsOf(pod, baseline).flatMap(({ reason }) => (reason === 'hostPort' ? [] : reason))

/** How the role amounts to root although its name does not say so. */
export function rootNote(view: ClusterView, grant: Grant): string | undefined {
  const { user, role, namespace } = grant
  if (!runsPods(view, grant) || (namespace === undefined && role === 'cluster-admin')) return undefined
  const root = 'which gives root on the servers'
  if (namespace === undefined) return `${user} can run pods in kube-system, ${root}: limit the role with -n`
  if (namespace === settingsNamespace)
    return `${user} can reach the cluster's settings in kube-system, ${root}: use another namespace`
  const { defaults, exemptions } = podSecurityConfiguration.in(view)
  const risk = `${user} can run privileged pods in ${namespace}, ${root}`
  if (exemptions.namespaces.includes(namespace) || exemptions.usernames.includes(user))
    return `${risk}: remove the exemption from the ConfigMap kube-system/admission-configuration`
  const labels = view.get(namespaces, '', namespace)?.object.metadata.labels
  if (labels?.[enforceLabel] === 'privileged')
    return `${risk}: to prevent that, run kubectl label namespace ${namespace} ${enforceLabel}-`
  const kinds = policyOf(labels, defaults).enforce.level === 'privileged' ? [...workloads, pods] : [pods]
  const workload = firstWorkload(view, namespace, kinds, hostAccessOf)
  return workload && `${user} can take over the ${workload}, ${root}: move it out of ${namespace}`
}
