import { millisOf, timestamp } from '../../../../api/object/time.ts'
import type { Job, JobCondition, JobStatus } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasFinalizer, isDeleting } from '../../object/meta.ts'
import { isActive, isFinished, isReady } from '../../object/pod.ts'
import { type BackoffRecord, remainingBackoffMs, updateBackoffRecord } from './backoff.ts'
import { failureAnnotations, indexBackoffMs } from './index-failures.ts'
import { indexOf, missingIndexes } from './indexes.ts'
import { isTrue, outcomeOf, PodCounter, trackingFinalizer } from './pod-counter.ts'
import { matchPodFailurePolicy, replacesOnlyFailed } from './pod-failure-policy.ts'
import { matchedRule } from './success-policy.ts'

/** Most pods made at once. */
const maxCreated = 500

/** A pod to be made. */
export interface NewPod {
  /** Of an indexed job. */
  index?: number
  annotations?: Record<string, string>
}

export interface JobPlan {
  status: JobStatus
  create: NewPod[]
  /** Pods that are too many: they go without being counted. */
  withdraw: Pod[]
  /** Pods that end with the job, and count as failed. */
  remove: Pod[]
  /** Counted once the status is written: their finalizer may go. */
  release: Pod[]
  events: { type: 'Normal' | 'Warning'; reason: string; message: string }[]
  row: BackoffRecord
  checkAfterMs?: number
}

export function isJobFinished(job: Job): boolean {
  return job.status?.conditions?.some(({ type, status }) => isFinal(type) && status === 'True') ?? false
}

function isFinal(type: string): boolean {
  return type === 'Complete' || type === 'Failed'
}

/**
 * Plans one sync: counts finished pods, then finishes the Job, suspends it, or creates the missing pods.
 * Source: k8s.io/kubernetes/pkg/controller/job/job_controller.go, syncJob.
 */
export function planJob(job: Job, pods: readonly Pod[], row: BackoffRecord | undefined, nowMs: number): JobPlan {
  return new Sync(job, pods, row, nowMs).plan()
}

class Sync {
  readonly #job: Job
  readonly #pods: readonly Pod[]
  readonly #nowMs: number
  readonly #isIndexed: boolean
  readonly #tally: PodCounter
  readonly #plan: JobPlan
  readonly #active: Pod[]
  readonly #conditions: JobCondition[]

  constructor(job: Job, pods: readonly Pod[], row: BackoffRecord | undefined, nowMs: number) {
    this.#job = job
    this.#pods = pods
    this.#nowMs = nowMs
    this.#isIndexed = job.spec?.completionMode === 'Indexed'
    this.#tally = new PodCounter(job, pods)
    this.#active = pods.filter(isActive)
    this.#conditions = [...(job.status?.conditions ?? [])]
    const { release, fresh } = this.#tally
    const renewed = updateBackoffRecord(row, fresh.succeeded, fresh.failed)
    const lists = { create: [], withdraw: [], remove: [], events: [] }
    this.#plan = { status: { ...job.status }, ...lists, release, row: renewed }
  }

  plan(): JobPlan {
    const { status } = this.#plan
    if (isJobFinished(this.#job)) {
      this.#releaseAll(this.#pods)
      return this.#plan
    }
    if (status.startTime === undefined && !this.#job.spec?.suspend) status.startTime = timestamp(this.#nowMs)
    const end = this.#ending()
    if (end) this.#end(end)
    else if (isDeleting(this.#job)) this.#releaseAll(this.#pods)
    else if (this.#job.spec?.suspend) this.#suspend()
    else this.#work()
    return this.#finish()
  }

  get #completions(): number | undefined {
    return this.#job.spec?.completions
  }

  #releaseAll(pods: readonly Pod[]): void {
    const known = new Set(this.#plan.release)
    for (const pod of pods) if (hasFinalizer(pod, trackingFinalizer) && !known.has(pod)) this.#plan.release.push(pod)
  }

  /** Why the job is over, if it is: what was decided before, failure, success, in this order. */
  #ending(): JobCondition | undefined {
    const decided = ['SuccessCriteriaMet', 'FailureTarget'].find((type) => isTrue(this.#job, type))
    const target = this.#conditions.find(({ type }) => type === decided)
    if (target) return { ...target, type: endOf[target.type]! }
    const failure = this.#failure()
    if (failure) return this.#condition('Failed', ...failure)
    const { done, succeeded } = this.#tally
    const rule = matchedRule(this.#job.spec?.successPolicy, done, this.#completions ?? 0)
    if (rule !== undefined) return this.#condition('Complete', 'SuccessPolicy', rule)
    const isEnough = succeeded >= (this.#completions ?? 1) && this.#active.length === 0
    if (!isEnough && this.#completions !== 0) return undefined
    return this.#condition('Complete', 'CompletionsReached', 'Reached expected number of succeeded pods')
  }

  #failure(): [reason: string, message: string] | undefined {
    const {
      podFailurePolicy,
      backoffLimit = 6,
      activeDeadlineSeconds,
      suspend,
      maxFailedIndexes,
    } = this.#job.spec ?? {}
    const { failed, failedIndexes, done } = this.#tally
    for (const pod of podFailurePolicy ? this.#pods : []) {
      const { failsJob } = matchPodFailurePolicy(podFailurePolicy, pod)
      if (failsJob !== undefined && outcomeOf(pod, this.#job) === 'failed') return ['PodFailurePolicy', failsJob]
    }
    if (failed > backoffLimit || this.#restartsExceed(backoffLimit)) {
      return ['BackoffLimitExceeded', 'Job has reached the specified backoff limit']
    }
    const startMs = millisOf(this.#plan.status.startTime)
    if (activeDeadlineSeconds !== undefined && !suspend && !Number.isNaN(startMs)) {
      const leftMs = startMs + activeDeadlineSeconds * 1000 - this.#nowMs
      if (leftMs <= 0) return ['DeadlineExceeded', 'Job was active longer than specified deadline']
      this.#plan.checkAfterMs = leftMs
    }
    if (!failedIndexes || failedIndexes.size === 0) return undefined
    if (failedIndexes.size > (maxFailedIndexes ?? Number.POSITIVE_INFINITY)) {
      return ['MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes']
    }
    const isOver = failedIndexes.size + done.size >= (this.#completions ?? 0)
    return isOver ? ['FailedIndexes', 'Job has failed indexes'] : undefined
  }

  /** Containers that are started again in their pod count too. */
  #restartsExceed(limit: number): boolean {
    if (this.#job.spec?.template.spec?.restartPolicy !== 'OnFailure') return false
    let restarts = 0
    for (const pod of this.#active) {
      const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {}
      for (const { restartCount } of [...initContainerStatuses, ...containerStatuses]) restarts += restartCount
    }
    return limit === 0 ? restarts > 0 : restarts >= limit
  }

  #condition(type: string, reason: string, message: string): JobCondition {
    const now = timestamp(this.#nowMs)
    return { type, status: 'True', reason, message, lastProbeTime: now, lastTransitionTime: now }
  }

  #set(condition: JobCondition): void {
    const at = this.#conditions.findIndex(({ type }) => type === condition.type)
    if (at < 0) this.#conditions.push(condition)
    else if (this.#conditions[at]!.status !== condition.status) this.#conditions[at] = condition
  }

  /** First the pods go, to their end, and are counted; only then the job is called finished. */
  #end(condition: JobCondition): void {
    const isFailed = condition.type === 'Failed'
    this.#tally.settle()
    if (isFailed) this.#plan.remove.push(...this.#active)
    else {
      // Nobody needs them any more: that is no failure.
      this.#plan.withdraw.push(...this.#active)
      this.#releaseAll(this.#pods.filter(isDeleting))
    }
    this.#set({ ...condition, type: isFailed ? 'FailureTarget' : 'SuccessCriteriaMet' })
    if (this.#active.length > 0 || !this.#tally.isWhole || this.#pods.some(isTerminating)) return
    const now = timestamp(this.#nowMs)
    this.#set({ ...condition, lastProbeTime: now, lastTransitionTime: now })
    if (!isFailed) this.#plan.status.completionTime = now
    const { reason = '', message = '' } = condition
    if (isFailed) this.#plan.events.push({ type: 'Warning', reason, message })
    else this.#plan.events.push({ type: 'Normal', reason: 'Completed', message: 'Job completed' })
  }

  #suspend(): void {
    this.#plan.withdraw.push(...this.#active)
    this.#plan.status.startTime = undefined
    if (isTrue(this.#job, 'Suspended')) return
    this.#replace(this.#condition('Suspended', 'JobSuspended', 'Job suspended'))
    this.#plan.events.push({ type: 'Normal', reason: 'Suspended', message: 'Job suspended' })
  }

  #replace(condition: JobCondition): void {
    const at = this.#conditions.findIndex(({ type }) => type === condition.type)
    if (at < 0) this.#conditions.push(condition)
    else this.#conditions[at] = condition
  }

  /** Source: job_controller.go, manageJob. */
  #work(): void {
    if (isTrue(this.#job, 'Suspended')) {
      this.#replace({ ...this.#condition('Suspended', 'JobResumed', 'Job resumed'), status: 'False' })
      this.#plan.status.startTime = timestamp(this.#nowMs)
      this.#plan.events.push({ type: 'Normal', reason: 'Resumed', message: 'Job resumed' })
    }
    const doubles = this.#isIndexed ? this.#removeDoubles() : new Set<Pod>()
    const active = this.#active.filter((pod) => !doubles.has(pod))
    const parallelism = this.#job.spec?.parallelism ?? 1
    const wanted = this.#wantedActive(active.length, parallelism)
    if (active.length > wanted) {
      const byReadiness = [...active].sort((a, b) => Number(isReady(a)) - Number(isReady(b)))
      this.#plan.withdraw.push(...byReadiness.slice(0, active.length - wanted))
      return
    }
    const terminating = replacesOnlyFailed(this.#job) ? this.#pods.filter(isTerminating) : []
    const room = Math.min(wanted - active.length - terminating.length, maxCreated)
    if (room > 0) this.#create(room, [...active, ...terminating])
  }

  #create(count: number, working: readonly Pod[]): void {
    const { failedIndexes, done, heldBack } = this.#tally
    const waitMs = failedIndexes ? 0 : remainingBackoffMs(this.#plan.row, this.#nowMs)
    if (waitMs > 0) {
      this.#lookAgain(waitMs)
      return
    }
    if (!this.#isIndexed) {
      this.#plan.create = Array.from({ length: count }, () => ({}))
      return
    }
    const completions = this.#completions ?? 0
    const taken = new Set(working.map((pod) => indexOf(pod, completions)))
    for (const index of missingIndexes(new Set([...done, ...(failedIndexes ?? [])]), taken, completions, count)) {
      const before = heldBack.get(index)
      const ownWaitMs = indexBackoffMs(before, this.#nowMs)
      if (ownWaitMs > 0) this.#lookAgain(ownWaitMs)
      else if (failedIndexes) this.#plan.create.push({ index, annotations: failureAnnotations(this.#job, before) })
      else this.#plan.create.push({ index })
    }
  }

  #lookAgain(afterMs: number): void {
    this.#plan.checkAfterMs = Math.min(afterMs, this.#plan.checkAfterMs ?? afterMs)
  }

  #wantedActive(active: number, parallelism: number): number {
    const { succeeded } = this.#tally
    if (this.#completions === undefined) return succeeded > 0 ? Math.min(active, parallelism) : parallelism
    return Math.max(0, Math.min(this.#completions - succeeded, parallelism))
  }

  /** Only one pod an index may run. */
  #removeDoubles(): Set<Pod> {
    const { done, failedIndexes } = this.#tally
    const byIndex = new Map<number, Pod>()
    const doubles = new Set<Pod>()
    for (const pod of this.#active) {
      const index = indexOf(pod, this.#completions ?? 0)
      if (index < 0 || done.has(index) || failedIndexes?.has(index) || byIndex.has(index)) doubles.add(pod)
      else byIndex.set(index, pod)
    }
    this.#plan.withdraw.push(...doubles)
    return doubles
  }

  #finish(): JobPlan {
    const { status } = this.#plan
    this.#tally.addTo(status)
    const removed = new Set([...this.#plan.remove, ...this.#plan.withdraw])
    const active = this.#active.filter((pod) => !removed.has(pod))
    status.active = active.length
    status.ready = active.filter(isReady).length
    status.terminating = this.#pods.filter((pod) => isTerminating(pod) || removed.has(pod)).length
    status.conditions = this.#conditions.length > 0 ? this.#conditions : undefined
    return this.#plan
  }
}

const endOf: Record<string, string> = { FailureTarget: 'Failed', SuccessCriteriaMet: 'Complete' }

function isTerminating(pod: Pod): boolean {
  return isDeleting(pod) && !isFinished(pod)
}
