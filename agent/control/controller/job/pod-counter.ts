import type { Job, JobStatus } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { hasFinalizer, isDeleting, uidOf } from '../../object/meta.ts'
import { isActive, phaseOf } from '../../object/pod.ts'
import { isLastOfIndex, laterOf } from './index-failures.ts'
import { formatIndexes, indexOf, parseIndexes } from './indexes.ts'
import { matchPodFailurePolicy, replacesOnlyFailed } from './pod-failure-policy.ts'

/** Holds a pod until it is counted. Source: k8s.io/api/batch/v1, JobTrackingFinalizer. */
export const trackingFinalizer = 'batch.kubernetes.io/job-tracking'
/** Most that are counted at once. */
const maxUncounted = 500

export type Outcome = 'succeeded' | 'failed'

export function isTrue(job: Job, type: string): boolean {
  return job.status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') ?? false
}

/**
 * The outcome of a finished pod. A pod deleted before finishing counts as failed, unless its replacement waits for it
 * to finish; a failed Job never waits.
 * Source: job_controller.go, isPodFailed.
 */
export function outcomeOf(pod: Pod, job: Job): Outcome | undefined {
  const phase = phaseOf(pod)
  if (phase === 'Succeeded') return 'succeeded'
  if (phase === 'Failed') return 'failed'
  return isDeleting(pod) && (!replacesOnlyFailed(job) || isTrue(job, 'FailureTarget')) ? 'failed' : undefined
}

/**
 * Counts finished pods into a Job's status, each exactly once: its UID is added to the status while its finalizer holds
 * it, then the finalizer is removed, then the UID is replaced by a count. For an indexed Job's successes the index is
 * enough.
 * Source: k8s.io/kubernetes/pkg/controller/job/job_controller.go, trackJobStatusAndRemoveFinalizers.
 */
export class PodCounter {
  readonly #job: Job
  readonly #isIndexed: boolean
  readonly #completions: number
  readonly #uncounted: Record<Outcome, string[]>
  /** Counted once the status is written: their finalizer may go. */
  readonly release: Pod[] = []
  /** Seen for the first time. */
  readonly fresh: Record<Outcome, Pod[]> = { succeeded: [], failed: [] }
  readonly done: Set<number>
  /** Undefined unless every index has a limit of its own. */
  readonly failedIndexes: Set<number> | undefined
  /** The last failed pod of each index, kept until its replacement takes over the failure count. */
  readonly heldBack = new Map<number, Pod>()
  /** The counts of pods whose finalizer has been removed. */
  readonly #counted: Record<Outcome, number>

  constructor(job: Job, pods: readonly Pod[]) {
    const { status = {}, spec } = job
    this.#job = job
    this.#isIndexed = spec?.completionMode === 'Indexed'
    this.#completions = spec?.completions ?? 0
    this.done = this.#isIndexed ? parseIndexes(status.completedIndexes, this.#completions) : new Set()
    const hasLimits = this.#isIndexed && spec?.backoffLimitPerIndex !== undefined
    this.failedIndexes = hasLimits ? parseIndexes(status.failedIndexes, this.#completions) : undefined
    const held = pods.filter((pod) => hasFinalizer(pod, trackingFinalizer))
    const uids = new Set(held.map(uidOf))
    const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {}
    const isHeld = (uid: string) => uids.has(uid)
    this.#uncounted = { succeeded: succeeded.filter(isHeld), failed: failed.filter(isHeld) }
    this.#counted = {
      succeeded: (status.succeeded ?? 0) + succeeded.length - this.#uncounted.succeeded.length,
      failed: (status.failed ?? 0) + failed.length - this.#uncounted.failed.length,
    }
    const known = new Set([...succeeded, ...failed])
    if (this.#isIndexed) this.#noteIndexes(held)
    if (this.failedIndexes) this.#holdBack(pods, held, known)
    this.#count(held, known)
  }

  get succeeded(): number {
    return this.#isIndexed ? this.done.size : this.#counted.succeeded + this.#uncounted.succeeded.length
  }

  /** Includes the pods that wait for their replacement. */
  get failed(): number {
    const waiting = [...this.heldBack.values()].filter((pod) => this.#isCounted(pod))
    return this.#counted.failed + this.#uncounted.failed.length + waiting.length
  }

  /** Every finished pod has been counted. */
  get isWhole(): boolean {
    return this.#uncounted.succeeded.length + this.#uncounted.failed.length === 0
  }

  /** Called when no more pods will be created: also counts the pods that waited for a replacement. */
  settle(): void {
    for (const pod of this.heldBack.values()) this.#take(pod, 'failed')
    this.heldBack.clear()
  }

  addTo(status: JobStatus): void {
    const { succeeded, failed } = this.#uncounted
    status.uncountedTerminatedPods = {
      succeeded: succeeded.length > 0 ? succeeded : undefined,
      failed: failed.length > 0 ? failed : undefined,
    }
    status.succeeded = this.#isIndexed ? this.done.size : this.#counted.succeeded
    status.failed = this.#counted.failed
    if (this.#isIndexed) status.completedIndexes = this.done.size > 0 ? formatIndexes(this.done) : undefined
    if (this.failedIndexes) status.failedIndexes = formatIndexes(this.failedIndexes)
  }

  #indexOf(pod: Pod): number {
    return indexOf(pod, this.#completions)
  }

  #noteIndexes(held: readonly Pod[]): void {
    for (const pod of held) if (phaseOf(pod) === 'Succeeded') this.done.add(this.#indexOf(pod))
    this.done.delete(-1)
    if (!this.failedIndexes) return
    for (const pod of held) {
      const index = this.#indexOf(pod)
      if (index < 0 || this.done.has(index) || outcomeOf(pod, this.#job) !== 'failed') continue
      if (isLastOfIndex(this.#job, pod)) this.failedIndexes.add(index)
    }
  }

  #holdBack(pods: readonly Pod[], held: readonly Pod[], known: ReadonlySet<string>): void {
    const active = new Set(pods.filter(isActive).map((pod) => this.#indexOf(pod)))
    for (const pod of held) {
      const index = this.#indexOf(pod)
      const isOver = active.has(index) || this.done.has(index) || this.failedIndexes!.has(index)
      if (index < 0 || isOver || known.has(uidOf(pod)) || outcomeOf(pod, this.#job) !== 'failed') continue
      this.heldBack.set(index, laterOf(this.heldBack.get(index), pod))
    }
  }

  #count(held: readonly Pod[], known: ReadonlySet<string>): void {
    for (const pod of held) {
      const outcome = outcomeOf(pod, this.#job)
      if (outcome === undefined || this.heldBack.get(this.#indexOf(pod)) === pod) continue
      if (known.has(uidOf(pod))) {
        this.release.push(pod)
        continue
      }
      if (this.#uncounted.succeeded.length + this.#uncounted.failed.length >= maxUncounted) return
      this.fresh[outcome].push(pod)
      this.#take(pod, outcome)
    }
  }

  #take(pod: Pod, outcome: Outcome): void {
    this.release.push(pod)
    const isKnownByIndex = this.#isIndexed && (outcome === 'succeeded' || this.#indexOf(pod) < 0)
    if (!isKnownByIndex && (outcome === 'succeeded' || this.#isCounted(pod))) {
      this.#uncounted[outcome].push(uidOf(pod))
    }
  }

  #isCounted(pod: Pod): boolean {
    return matchPodFailurePolicy(this.#job.spec?.podFailurePolicy, pod).isCounted
  }
}
