import type { Pod, TopologySpreadConstraint } from '../../../../api/schema/generated/types/core-v1.ts'
import { isDeleting, namespaceOf } from '../../object/meta.ts'
import { matchesNodeAffinity } from '../../object/node-selector.ts'
import { type LabelPredicate, labelPredicate, selectsEverything } from '../../object/selector.ts'
import { untoleratedTaint } from '../../object/taint.ts'
import type { NodeInfo } from '../model/node-info.ts'

/** A topology spread constraint, compiled for counting. Source: pkg/scheduler/framework/plugins/podtopologyspread. */
export interface Spread {
  topologyKey: string
  maxSkew: number
  minDomains: number
  matches: LabelPredicate
  /** 1 when the pod itself counts. */
  self: 0 | 1
  /** Whether the node is eligible for the constraint. */
  includes(node: NodeInfo): boolean
}

export function spreadsOf(pod: Pod, whenUnsatisfiable: 'DoNotSchedule' | 'ScheduleAnyway'): Spread[] {
  return (pod.spec?.topologySpreadConstraints ?? [])
    .filter((constraint) => constraint.whenUnsatisfiable === whenUnsatisfiable)
    .map((constraint) => spreadOf(pod, constraint))
}

function spreadOf(pod: Pod, constraint: TopologySpreadConstraint): Spread {
  const { labelSelector, matchLabelKeys = [] } = constraint
  const own = pod.metadata?.labels ?? {}
  const sameKeys = matchLabelKeys.filter((key) => own[key] !== undefined)
  const isMatch = labelPredicate(labelSelector)
  const matches: LabelPredicate = (labels) => isMatch(labels) && sameKeys.every((key) => labels?.[key] === own[key])
  // Upstream counts no pods for an empty selector, though it matches all of them (common.go, countPodsMatchSelector).
  const isEmpty = selectsEverything(labelSelector) && sameKeys.length === 0
  const honorsAffinity = (constraint.nodeAffinityPolicy ?? 'Honor') === 'Honor'
  const honorsTaints = (constraint.nodeTaintsPolicy ?? 'Ignore') === 'Honor'
  return {
    topologyKey: constraint.topologyKey,
    maxSkew: constraint.maxSkew,
    minDomains: constraint.minDomains ?? 1,
    matches: isEmpty ? () => false : matches,
    self: matches(own) ? 1 : 0,
    includes: ({ node, taints }) =>
      (!honorsAffinity || matchesNodeAffinity(pod, node)) &&
      (!honorsTaints || untoleratedTaint(taints, pod.spec?.tolerations) === undefined),
  }
}

/** Counts the node's matching pods in the namespace, excluding terminating pods. */
export function countMatching(node: NodeInfo, spread: Spread, namespace: string): number {
  let count = 0
  for (const { pod } of node.pods.values()) {
    if (namespaceOf(pod) === namespace && !isDeleting(pod) && spread.matches(pod.metadata?.labels)) count++
  }
  return count
}
