import type { KubernetesObject } from '../object/object.ts'
import type { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../schema/generated/types/rbac-v1.ts'
import type { PolicyRule } from './authorizer.ts'
import { uncovered } from './policy-rule.ts'

type AnyBinding = ClusterRoleBinding | RoleBinding

const autoUpdate = 'rbac.authorization.kubernetes.io/autoupdate'

/**
 * A default role or binding with what it lacks of this version's; undefined when it lacks nothing, or when its
 * annotation says that it is not to be touched. What an admin added stays. Upstream: component-helpers/auth/rbac.
 */
export function reconciled<T extends ClusterRole | ClusterRoleBinding | Role | RoleBinding>(
  present: T,
  wanted: T,
): T | undefined {
  if (present.metadata?.annotations?.[autoUpdate] === 'false') return undefined
  // An admin's binding of this name to another role: our subjects must not get that one.
  if ('roleRef' in wanted && (present as AnyBinding).roleRef?.name !== wanted.roleRef.name) return undefined
  const metadata = completedMetadata(present, wanted)
  const lists =
    'roleRef' in wanted
      ? missingSubjects(present as AnyBinding, wanted)
      : missingRules(present as ClusterRole, wanted as ClusterRole)
  if (!metadata && !lists) return undefined
  return { ...present, ...lists, metadata: metadata ?? present.metadata }
}

function completedMetadata({ metadata }: KubernetesObject, { metadata: wanted }: KubernetesObject) {
  const lacks = (field: 'labels' | 'annotations') =>
    Object.keys(wanted?.[field] ?? {}).some((key) => metadata?.[field]?.[key] === undefined)
  if (!lacks('labels') && !lacks('annotations')) return undefined
  const labels = { ...wanted?.labels, ...metadata?.labels }
  return { ...metadata, labels, annotations: { ...wanted?.annotations, ...metadata?.annotations } }
}

function missingRules(present: ClusterRole, wanted: ClusterRole): Partial<ClusterRole> | undefined {
  const rules = present.rules ?? []
  const missing = uncovered(rules as PolicyRule[], (wanted.rules ?? []) as PolicyRule[])
  const selectors = present.aggregationRule?.clusterRoleSelectors ?? []
  const wantedSelectors = wanted.aggregationRule?.clusterRoleSelectors ?? []
  const known = new Set(selectors.map((selector) => JSON.stringify(selector)))
  const missingSelectors = wantedSelectors.filter((selector) => !known.has(JSON.stringify(selector)))
  if (missing.length + missingSelectors.length === 0) return undefined
  const all: Partial<ClusterRole> = { rules: [...rules, ...missing] }
  if (missingSelectors.length > 0) all.aggregationRule = { clusterRoleSelectors: [...selectors, ...missingSelectors] }
  return all
}

function missingSubjects(present: AnyBinding, { subjects = [] }: AnyBinding) {
  const text = ({ kind, namespace = '', name }: (typeof subjects)[number]) => `${kind}/${namespace}/${name}`
  const known = new Set((present.subjects ?? []).map(text))
  const missing = subjects.filter((subject) => !known.has(text(subject)))
  return missing.length === 0 ? undefined : { subjects: [...(present.subjects ?? []), ...missing] }
}
