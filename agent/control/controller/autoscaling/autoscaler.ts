import type { Client } from '../../../../api/client/client.ts'
import type { EventType } from '../../../../api/client/event/event-sink.ts'
import type { Scale } from '../../../../api/schema/generated/types/autoscaling-v1.ts'
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerBehavior,
  HorizontalPodAutoscalerSpec,
  HorizontalPodAutoscalerStatus,
} from '../../../../api/schema/generated/types/autoscaling-v2.ts'
import { quantityValue } from '../../../../api/schema/quantity.ts'
import type { ClusterAuthority } from '../../controller-runtime/cluster-authority.ts'
import { messageOf } from '../../controller-runtime/writer.ts'
import { keyOf, namespaceOf } from '../../object/meta.ts'
import type { ObjectKey, ResourceRef } from '../../object/types.ts'
import { type Combined, combine } from './combine.ts'
import { ScalingHistory } from './history.ts'
import type { KindReference } from './kinds.ts'
import { MetricFailure, type MetricResult, queryMetric } from './metric.ts'
import { MetricSources } from './metric-sources.ts'
import { type Condition, normalize } from './normalize.ts'
import type { Tolerances } from './replica-count.ts'
import { SelectedPods, SelectorFailure } from './selected-pods.ts'
import { StatusDraft } from './status-draft.ts'

export interface AutoscalerOptions {
  client: Client
  resourceOf: (reference: KindReference) => ResourceRef
  readMetrics?: ClusterAuthority['readMetrics']
}

export type RecordEvent = (type: EventType, reason: string, message: string) => void

interface Target {
  key: ObjectKey
  ref: ResourceRef
  scale: Scale
  /** Wanted at present. */
  current: number
}

/** What is to be done, by whatever: undefined replicas leave the workload as it is. */
interface Plan {
  replicas?: number
  reason: string
  statuses: Combined['statuses']
  isFailed?: boolean
}

const usualTolerance = 0.1
const scaledToZero: Condition = {
  type: 'ScaledToZero',
  status: 'True',
  reason: 'ScaledToZero',
  message: 'the HPA controller scaled the workload to zero',
}
const notScaledToZero: Condition = {
  type: 'ScaledToZero',
  status: 'False',
  reason: 'NotScaledToZero',
  message: 'the HPA controller did not scale the workload to zero',
}

/**
 * Reconciles HorizontalPodAutoscalers one at a time.
 * Source: pkg/controller/podautoscaler/horizontal.go, reconcileAutoscaler.
 */
export class Autoscaler {
  readonly #options: AutoscalerOptions
  readonly #pods: SelectedPods
  readonly #histories = new Map<ObjectKey, ScalingHistory>()

  constructor(options: AutoscalerOptions) {
    this.#options = options
    this.#pods = new SelectedPods(options.client)
  }

  forget(key: ObjectKey): void {
    this.#pods.forget(key)
    this.#histories.delete(key)
  }

  /** Scales if need be, and returns the new status. */
  async look(hpa: HorizontalPodAutoscaler, tell: RecordEvent, nowMs: number): Promise<HorizontalPodAutoscalerStatus> {
    const draft = new StatusDraft(hpa, nowMs)
    const target = await this.#target(hpa, draft, tell)
    if (!target) return draft.status
    const { key, current } = target
    const history = this.#histories.get(key) ?? new ScalingHistory()
    this.#histories.set(key, history)
    if (history.recommendations.length === 0) history.recommend(current, nowMs)
    const plan = bounded(hpa.spec!, current, draft) ?? (await this.#byMetrics(hpa, target, draft, tell, nowMs))
    const { replicas = current, statuses, isFailed = false } = plan
    if (isFailed || replicas === current) {
      draft.count(current, isFailed ? undefined : current, statuses)
      return draft.status
    }
    const isDone = await this.#rescale(target, replicas, plan.reason, draft, tell)
    if (isDone) history.scaled(current, replicas, nowMs)
    draft.count(current, isDone ? replicas : undefined, statuses, isDone)
    return draft.status
  }

  async #target(hpa: HorizontalPodAutoscaler, draft: StatusDraft, tell: RecordEvent): Promise<Target | undefined> {
    const { client, resourceOf } = this.#options
    const { scaleTargetRef: reference } = hpa.spec!
    const able = { type: 'AbleToScale', status: 'True', reason: 'SucceededGetScale' }
    try {
      const ref = resourceOf(reference)
      const scale = await client.resource(ref, namespaceOf(hpa)).getScale(reference.name)
      draft.say({ ...able, message: "the HPA controller was able to get the target's current scale" })
      return { key: keyOf(hpa), ref, scale, current: scale.spec?.replicas ?? 0 }
    } catch (error) {
      const message = `the HPA controller was unable to get the target's current scale: ${messageOf(error)}`
      tell('Warning', 'FailedGetScale', messageOf(error))
      draft.say({ type: 'AbleToScale', status: 'False', reason: 'FailedGetScale', message })
      return undefined
    }
  }

  async #byMetrics(
    { spec }: HorizontalPodAutoscaler,
    target: Target,
    draft: StatusDraft,
    tell: RecordEvent,
    nowMs: number,
  ): Promise<Plan> {
    const { key, current } = target
    const combined = await this.#combined(spec!, target, draft, tell, nowMs)
    if (combined?.replicas === undefined) {
      return { reason: '', statuses: combined?.statuses ?? [], isFailed: true }
    }
    const { replicas: desired, name, statuses } = combined
    const { minReplicas: min = 1, maxReplicas: max, behavior } = spec!
    const { replicas, conditions } = normalize(
      { current, desired, min, max, behavior },
      this.#histories.get(key)!,
      nowMs,
    )
    draft.say(...conditions)
    const reason = desired > current ? `${name} above target` : desired < current ? 'All metrics below target' : ''
    return { replicas, reason, statuses }
  }

  async #combined(
    { metrics = [], behavior }: HorizontalPodAutoscalerSpec,
    { key, scale, current }: Target,
    draft: StatusDraft,
    tell: RecordEvent,
    nowMs: number,
  ): Promise<Combined | undefined> {
    const selector = scale.status?.selector ?? ''
    const fail = (message: string) => tell('Warning', 'FailedComputeMetricsReplicas', message)
    try {
      const pods = await this.#pods.of(key, selector)
      const sources = new MetricSources({ ...this.#options, namespace: scale.metadata?.namespace ?? '', selector })
      const presentReplicas = scale.status?.replicas ?? 0
      const workload = { pods, replicas: current, presentReplicas, tolerances: tolerancesOf(behavior), nowMs }
      const ask = (spec: (typeof metrics)[0]): Promise<MetricResult | MetricFailure> =>
        queryMetric(spec, sources, workload).catch((error: unknown) => {
          if (error instanceof MetricFailure) return error
          throw error
        })
      const answers = await Promise.all(metrics.map(ask))
      for (const one of answers) if (one instanceof MetricFailure) tell('Warning', one.reason, one.detail)
      const combined = combine(answers, current)
      draft.say(combined.condition)
      if (combined.replicas === undefined) fail(combined.failure ?? '')
      return combined
    } catch (error) {
      if (!(error instanceof SelectorFailure)) throw error
      const { event, message, reason, detail } = error
      tell('Warning', event, message)
      draft.say({ type: 'ScalingActive', status: 'False', reason, message: detail })
      fail(message)
      return undefined
    }
  }

  async #rescale(
    { ref, scale }: Target,
    replicas: number,
    reason: string,
    draft: StatusDraft,
    tell: RecordEvent,
  ): Promise<boolean> {
    const { name, namespace } = scale.metadata ?? {}
    const told = `New size: ${replicas}; reason: ${reason}`
    try {
      // As upstream, over what somebody else may have set meanwhile.
      await this.#options.client.resource(ref).updateScale({ metadata: { name, namespace }, spec: { replicas } })
      const message = `the HPA controller was able to update the target scale to ${replicas}`
      draft.say({ type: 'AbleToScale', status: 'True', reason: 'SucceededRescale', message })
      draft.say(replicas === 0 ? scaledToZero : notScaledToZero)
      tell('Normal', 'SuccessfulRescale', told)
      return true
    } catch (error) {
      const message = `the HPA controller was unable to update the target scale: ${messageOf(error)}`
      tell('Warning', 'FailedRescale', `${told}; error: ${messageOf(error)}`)
      draft.say({ type: 'AbleToScale', status: 'False', reason: 'FailedUpdateScale', message })
      return false
    }
  }
}

/** What the bounds alone tell: then no metric is asked. */
function bounded(
  { minReplicas = 1, maxReplicas }: HorizontalPodAutoscalerSpec,
  current: number,
  draft: StatusDraft,
): Plan | undefined {
  if (current === 0 && !draft.hasScaledToZero) {
    const message = 'scaling is disabled since the replica count of the target is zero'
    draft.say({ type: 'ScalingActive', status: 'False', reason: 'ScalingDisabled', message })
    return { reason: '', statuses: [] }
  }
  const said = (side: string) => `Current number of replicas ${side}`
  if (current > maxReplicas) return { replicas: maxReplicas, reason: said('above Spec.MaxReplicas'), statuses: [] }
  if (current < minReplicas) return { replicas: minReplicas, reason: said('below Spec.MinReplicas'), statuses: [] }
  return undefined
}

function tolerancesOf({ scaleUp, scaleDown }: HorizontalPodAutoscalerBehavior = {}): Tolerances {
  const of = (tolerance: string | undefined) => (tolerance === undefined ? usualTolerance : quantityValue(tolerance))
  return { up: of(scaleUp?.tolerance), down: of(scaleDown?.tolerance) }
}
