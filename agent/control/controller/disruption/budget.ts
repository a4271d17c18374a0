import { millisOf, timestamp } from '../../../../api/object/time.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Condition } from '../../../../api/schema/generated/types/meta-v1.ts'
import type {
  PodDisruptionBudget,
  PodDisruptionBudgetStatus,
} from '../../../../api/schema/generated/types/policy-v1.ts'
import { resourcesServed } from '../../../../api/schema/resource.ts'
import { scaledValue } from '../../object/int-or-percent.ts'
import { controllerOf, isDeleting, nameOf } from '../../object/meta.ts'
import { isFinished, isReady } from '../../object/pod.ts'
import type { OwnerReference } from '../../object/types.ts'

/** An eviction that was granted and whose pod is still there after this time did not happen. */
const disruptionTimeoutMs = 2 * 60_000

export interface BudgetPlan {
  status: PodDisruptionBudgetStatus
  events: { type: 'Normal' | 'Warning'; reason: string; message: string }[]
  checkAfterMs?: number
}

/**
 * How many of the pods may be evicted now.
 * Source: k8s.io/kubernetes/pkg/controller/disruption/disruption.go, getExpectedPodCount, countHealthyPods,
 * buildDisruptedPodMap, updatePdbStatus.
 *
 * @param pods those that the budget's selector matches
 * @param scaleOf the replicas that a pod's controller is asked for; undefined when it has no scale
 */
export function planBudget(
  budget: PodDisruptionBudget,
  pods: readonly Pod[],
  scaleOf: (owner: OwnerReference) => number | undefined,
  nowMs: number,
): BudgetPlan {
  const expected = expectedCount(budget, pods, scaleOf)
  const events: BudgetPlan['events'] = []
  if (pods.length === 0) events.push({ type: 'Normal', reason: 'NoPods', message: 'No matching pods found' })
  if (typeof expected === 'string') {
    const message = `Failed to calculate the number of expected pods: ${expected}`
    events.push({ type: 'Warning', reason: 'CalculateExpectedPodCountFailed', message })
    // The generation is none that was observed.
    const observed = budget.status?.observedGeneration
    const conditions = withCondition(budget, 'False', 'SyncFailed', expected, observed, nowMs)
    const zeros = { currentHealthy: 0, desiredHealthy: 0, expectedPods: 0 }
    return { status: { ...zeros, ...budget.status, disruptionsAllowed: 0, conditions }, events }
  }
  if (expected.hasUnmanaged) events.push({ type: 'Warning', reason: 'UnmanagedPods', message: unmanagedText(budget) })
  const observedGeneration = budget.metadata?.generation
  const { disruptedPods, untilMs } = stillDisrupted(budget, pods, nowMs)
  const healthy = pods.filter(
    (pod) => isReady(pod) && !isDeleting(pod) && disruptedPods[nameOf(pod)] === undefined,
  ).length
  const allowed = expected.count <= 0 ? 0 : Math.max(0, healthy - expected.desired)
  const reason = allowed > 0 ? 'SufficientPods' : 'InsufficientPods'
  const status: PodDisruptionBudgetStatus = {
    observedGeneration,
    disruptedPods: Object.keys(disruptedPods).length > 0 ? disruptedPods : undefined,
    disruptionsAllowed: allowed,
    currentHealthy: healthy,
    desiredHealthy: expected.desired,
    expectedPods: expected.count,
    conditions: withCondition(budget, allowed > 0 ? 'True' : 'False', reason, '', observedGeneration, nowMs),
  }
  return { status, events, checkAfterMs: untilMs }
}

/** The selector in it is written as Go writes it. */
function unmanagedText({ spec }: PodDisruptionBudget): string {
  const { matchLabels = {}, matchExpressions = [] } = spec?.selector ?? {}
  const labels = Object.keys(matchLabels)
    .sort()
    .map((key) => `${key}: ${matchLabels[key]},`)
  const expressions = matchExpressions.map(
    ({ key, operator, values = [] }) =>
      `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(' ')}],},`,
  )
  const written = [
    `MatchLabels:map[string]string{${labels.join('')}}`,
    `MatchExpressions:[]LabelSelectorRequirement{${expressions.join('')}}`,
  ]
  return (
    `Pods selected by this PodDisruptionBudget (selector: &LabelSelector{${written.join()},}) were found to be ` +
    'unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined ' +
    'behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.'
  )
}

/** A message says why the number cannot be told. */
function expectedCount(
  { spec }: PodDisruptionBudget,
  pods: readonly Pod[],
  scaleOf: (owner: OwnerReference) => number | undefined,
): { count: number; desired: number; hasUnmanaged: boolean } | string {
  const { minAvailable, maxUnavailable } = spec ?? {}
  if (maxUnavailable === undefined && typeof minAvailable !== 'string') {
    return { count: pods.length, desired: minAvailable ?? 1, hasUnmanaged: false }
  }
  const count = sumScales(pods, scaleOf)
  if (typeof count === 'string') return count
  const desired =
    maxUnavailable === undefined
      ? scaledValue(minAvailable, count, 'up')
      : Math.max(0, count - scaledValue(maxUnavailable, count, 'up'))
  return { count, desired, hasUnmanaged: pods.some((pod) => !controllerOf(pod)) }
}

function sumScales(pods: readonly Pod[], scaleOf: (owner: OwnerReference) => number | undefined): number | string {
  const owners = new Map<string, number>()
  for (const pod of pods) {
    const owner = controllerOf(pod)
    // A pod by itself has no scale: it does not count, as upstream has it.
    if (!owner || owners.has(owner.uid)) continue
    const scale = scaleOf(owner)
    if (scale === undefined) return `${resourceOf(owner)} does not implement the scale subresource`
    owners.set(owner.uid, scale)
  }
  return [...owners.values()].reduce((sum, scale) => sum + scale, 0)
}

/** As Go writes a GroupResource: `jobs.batch`. */
function resourceOf({ apiVersion, kind }: OwnerReference): string {
  const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
  const known = resourcesServed().find((each) => each.kind === kind && each.group === group)
  const name = known?.resource ?? `${kind.toLowerCase()}s`
  return group === '' ? name : `${name}.${group}`
}

function stillDisrupted(budget: PodDisruptionBudget, pods: readonly Pod[], nowMs: number) {
  const disruptedPods: Record<string, string> = {}
  let untilMs: number | undefined
  for (const pod of pods) {
    const since = budget.status?.disruptedPods?.[nameOf(pod)]
    if (since === undefined || isDeleting(pod)) continue
    const leftMs = millisOf(since) + disruptionTimeoutMs - nowMs
    if (!(leftMs > 0)) continue
    disruptedPods[nameOf(pod)] = since
    untilMs = Math.min(untilMs ?? leftMs, leftMs)
  }
  return { disruptedPods, untilMs }
}

function withCondition(
  budget: PodDisruptionBudget,
  status: string,
  reason: string,
  message: string,
  observedGeneration: number | undefined,
  nowMs: number,
): Condition[] {
  const others = (budget.status?.conditions ?? []).filter(({ type }) => type !== 'DisruptionAllowed')
  const previous = budget.status?.conditions?.find(({ type }) => type === 'DisruptionAllowed')
  const lastTransitionTime = previous?.status === status ? previous.lastTransitionTime : timestamp(nowMs)
  return [...others, { type: 'DisruptionAllowed', status, reason, message, observedGeneration, lastTransitionTime }]
}

/** Terminated pods do not count, because they cannot be disrupted. */
export function isCounted(pod: Pod): boolean {
  return !isFinished(pod)
}
