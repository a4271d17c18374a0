import type { ApiObject } from '../../object/object.ts'
import type { ResourceRef } from '../../object/resource-ref.ts'
import type { ResourceQuotaSpec, ScopedResourceSelectorRequirement } from '../generated/types/core-v1.ts'
import { count } from './amounts.ts'
import type { Evaluator } from './evaluator.ts'
import { pvcEvaluator, resourceClaimEvaluator, serviceEvaluator } from './other-kinds.ts'
import { podEvaluator } from './pod.ts'

type Counted = Pick<ResourceRef, 'group' | 'resource'>

const special = new Map<string, Evaluator>([
  ['pods', podEvaluator],
  ['services', serviceEvaluator],
  ['persistentvolumeclaims', pvcEvaluator],
  ['resourceclaims.resource.k8s.io', resourceClaimEvaluator],
])
/** Counted under their bare names too. */
const named = new Set(['configmaps', 'resourcequotas', 'replicationcontrollers', 'secrets'])
/** Source: k8s.io/kubernetes/pkg/quota/v1/install/registry.go. */
const uncounted = new Set(['events', 'events.events.k8s.io', 'bindings'])

/** How objects of this resource count towards quotas; undefined when they do not. */
export function evaluatorOf({ group, resource }: Counted): Evaluator | undefined {
  const name = group === '' ? resource : `${resource}.${group}`
  return special.get(name) ?? (uncounted.has(name) ? undefined : countOf(name))
}

/** Whether any evaluator tracks this quota resource name. */
export function isCounted(limit: string): boolean {
  return limit.startsWith('count/') || named.has(limit) || [...special.values()].some(({ tracks }) => tracks(limit))
}

/** The object count evaluator, for any kind. Source: k8s.io/apiserver/pkg/quota/v1/generic/evaluator.go. */
function countOf(name: string): Evaluator {
  const limits = named.has(name) ? [`count/${name}`, name] : [`count/${name}`]
  return {
    onlyCounts: true,
    tracks: (limit) => limits.includes(limit),
    handles: ({ subresource, current }) => current === undefined && subresource === '',
    usageOf: () => new Map(limits.map((limit) => [limit, count(1)])),
  }
}

/** A quota's `scopes` and `scopeSelector` as one list of requirements. */
export function scopesOf(quota: ResourceQuotaSpec | undefined): ScopedResourceSelectorRequirement[] {
  const { scopes = [], scopeSelector } = quota ?? {}
  return [...scopes.map((scopeName) => ({ scopeName, operator: 'Exists' })), ...(scopeSelector?.matchExpressions ?? [])]
}

/** Whether the object is in all scopes of the quota. */
export function isCountedBy(quota: ResourceQuotaSpec | undefined, evaluator: Evaluator, object: ApiObject): boolean {
  return scopesOf(quota).every((scope) => evaluator.isInScope?.(scope, object) ?? false)
}
