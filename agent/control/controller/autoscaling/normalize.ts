/**
 * From what the metrics ask for to what is done now: windows in which the workload stays as it is, how fast it may change, and
 * within which bounds. Source: pkg/controller/podautoscaler/horizontal.go, normalizeDesiredReplicas and
 * normalizeDesiredReplicasWithBehaviors.
 */
import type {
  HorizontalPodAutoscalerBehavior,
  HorizontalPodAutoscalerCondition,
  HPAScalingRules,
} from '../../../../api/schema/generated/types/autoscaling-v2.ts'
import type { ScaleEvent, ScalingHistory } from './history.ts'

export type Condition = Required<Omit<HorizontalPodAutoscalerCondition, 'lastTransitionTime' | 'observedGeneration'>>

export interface NormalizationInput {
  current: number
  /** By the metrics. */
  desired: number
  min: number
  max: number
  behavior?: HorizontalPodAutoscalerBehavior
}

export interface Decision {
  replicas: number
  conditions: Condition[]
}

const downscaleWindowSeconds = 300

/** Stabilizes and limits the desired replica count using the history, and records the new recommendation. */
export function normalize(input: NormalizationInput, history: ScalingHistory, nowMs: number): Decision {
  const stable = input.behavior ? stableByRules(input, history, nowMs) : stableByDefault(input, history, nowMs)
  history.recommend(input.desired, nowMs)
  const isStabilized = stable !== input.desired
  const isUp = input.behavior !== undefined && input.desired >= input.current
  const able = isStabilized ? stabilized(isUp) : ['ReadyForNewScale', 'recommended size matches current size']
  const settled = { ...input, desired: stable }
  const { replicas, reason, message } = input.behavior
    ? limitedByRules(settled, input.behavior, history, nowMs)
    : limitedByDefault(settled)
  const limited = replicas === stable ? 'False' : 'True'
  return {
    replicas,
    conditions: [
      { type: 'AbleToScale', status: 'True', reason: able[0]!, message: able[1]! },
      { type: 'ScalingLimited', status: limited, reason, message },
    ],
  }
}

function stabilized(isUp: boolean): [reason: string, message: string] {
  return isUp
    ? [
        'ScaleUpStabilized',
        'recent recommendations were lower than current one, applying the lowest recent recommendation',
      ]
    : [
        'ScaleDownStabilized',
        'recent recommendations were higher than current one, applying the highest recent recommendation',
      ]
}

const since = (past: readonly ScaleEvent[], seconds: number, nowMs: number) =>
  past.filter(({ atMs }) => atMs > nowMs - seconds * 1000).map(({ replicas }) => replicas)

function stableByDefault({ desired }: NormalizationInput, { recommendations }: ScalingHistory, nowMs: number): number {
  return Math.max(desired, ...since(recommendations, downscaleWindowSeconds, nowMs))
}

function stableByRules(
  { current, desired, behavior }: NormalizationInput,
  history: ScalingHistory,
  nowMs: number,
): number {
  const upSeconds = behavior?.scaleUp?.stabilizationWindowSeconds ?? 0
  const downSeconds = behavior?.scaleDown?.stabilizationWindowSeconds ?? downscaleWindowSeconds
  const lowest = Math.min(desired, ...since(history.recommendations, upSeconds, nowMs))
  const highest = Math.max(desired, ...since(history.recommendations, downSeconds, nowMs))
  return Math.min(Math.max(current, lowest), highest)
}

interface Limited {
  replicas: number
  reason: string
  message: string
}

const within = (replicas: number): Limited => ({
  replicas,
  reason: 'DesiredWithinRange',
  message: 'the desired count is within the acceptable range',
})
const tooMany = {
  reason: 'TooManyReplicas',
  message: 'the desired replica count is more than the maximum replica count',
}
const tooFew = { reason: 'TooFewReplicas', message: 'the desired replica count is less than the minimum replica count' }
const tooFastUp = {
  reason: 'ScaleUpLimit',
  message: 'the desired replica count is increasing faster than the maximum scale rate',
}
const tooFastDown = {
  reason: 'ScaleDownLimit',
  message: 'the desired replica count is decreasing faster than the maximum scale rate',
}

/** Twice as many as there are, and four at least, whatever a wrong figure says. */
function limitedByDefault({ current, desired, min, max }: NormalizationInput): Limited {
  const limit = Math.max(2 * current, 4)
  if (desired < min) return { replicas: min, ...tooFew }
  if (desired <= Math.min(max, limit)) return within(desired)
  return max > limit ? { replicas: limit, ...tooFastUp } : { replicas: max, ...tooMany }
}

function limitedByRules(
  { current, desired, min, max }: NormalizationInput,
  { scaleUp, scaleDown }: HorizontalPodAutoscalerBehavior,
  history: ScalingHistory,
  nowMs: number,
): Limited {
  if (desired > current) {
    const limit = Math.max(current, limitOf(scaleUp, 1, current, history, nowMs))
    if (desired <= Math.min(max, limit)) return within(desired)
    return max > limit ? { replicas: limit, ...tooFastUp } : { replicas: max, ...tooMany }
  }
  if (desired < current) {
    const limit = Math.min(current, limitOf(scaleDown, -1, current, history, nowMs))
    if (desired >= Math.max(min, limit)) return within(desired)
    return min < limit ? { replicas: limit, ...tooFastDown } : { replicas: min, ...tooFew }
  }
  return within(desired)
}

/** As far as the policies let it go in this direction, from what there was when their periods began. */
function limitOf(
  { selectPolicy, policies = [] }: HPAScalingRules = {},
  direction: 1 | -1,
  current: number,
  { ups, downs }: ScalingHistory,
  nowMs: number,
): number {
  if (selectPolicy === 'Disabled') return current
  const sum = (past: readonly ScaleEvent[], seconds: number) => since(past, seconds, nowMs).reduce((a, b) => a + b, 0)
  const limits = policies.map(({ type, value, periodSeconds }) => {
    const atStart = current - sum(ups, periodSeconds) + sum(downs, periodSeconds)
    if (type === 'Pods') return atStart + direction * value
    const replicas = atStart * (1 + (direction * value) / 100)
    // Rounded down on the way up, a small workload would never grow.
    return direction > 0 ? Math.ceil(replicas) : Math.trunc(replicas)
  })
  const takesHighest = (selectPolicy === 'Min') === direction < 0
  return takesHighest ? Math.max(...limits) : Math.min(...limits)
}
