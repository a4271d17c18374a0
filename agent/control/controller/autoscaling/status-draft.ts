import { timestamp } from '../../../../api/object/time.ts'
import type {
  HorizontalPodAutoscaler,
  HorizontalPodAutoscalerStatus,
  MetricStatus,
} from '../../../../api/schema/generated/types/autoscaling-v2.ts'
import { putCondition } from '../../object/condition.ts'
import type { Condition } from './normalize.ts'

/** Builds an autoscaler's status during a sync. */
export class StatusDraft {
  readonly #nowMs: number
  readonly #observedGeneration: number | undefined
  #status: HorizontalPodAutoscalerStatus

  constructor({ metadata, status }: HorizontalPodAutoscaler, nowMs: number) {
    this.#observedGeneration = metadata?.generation
    this.#status = status ?? { desiredReplicas: 0 }
    this.#nowMs = nowMs
  }

  get status(): HorizontalPodAutoscalerStatus {
    return this.#status
  }

  /** Whether it was the autoscaler that took the last replica away, and not somebody who wants none. */
  get hasScaledToZero(): boolean {
    return this.#status.conditions?.some(({ type, status }) => type === 'ScaledToZero' && status === 'True') ?? false
  }

  say(...said: Condition[]): void {
    for (const condition of said) {
      const next = { ...condition, observedGeneration: this.#observedGeneration }
      this.#status = { ...this.#status, conditions: putCondition(this.#status.conditions, next, this.#nowMs) }
    }
  }

  /** `desired` undefined: as before. */
  count(current: number, desired: number | undefined, currentMetrics: MetricStatus[], isRescaled = false): void {
    const { lastScaleTime, desiredReplicas, conditions } = this.#status
    this.#status = {
      currentReplicas: current,
      desiredReplicas: desired ?? desiredReplicas,
      currentMetrics,
      conditions,
      observedGeneration: this.#observedGeneration,
      lastScaleTime: isRescaled ? timestamp(this.#nowMs) : lastScaleTime,
    }
  }
}
