import type { Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { finishTimeMs, remainingBackoffMs } from './backoff.ts'
import { matchPodFailurePolicy } from './pod-failure-policy.ts'

/** Where each index may fail so often: every pod knows how often those before it did. Source: indexed_job_utils.go. */

const failuresAnnotation = 'batch.kubernetes.io/job-index-failure-count'
const ignoredAnnotation = 'batch.kubernetes.io/job-index-ignored-failure-count'

function countIn(pod: Pod, annotation: string): number {
  const text = pod.metadata?.annotations?.[annotation] ?? ''
  return /^\d{1,9}$/.test(text) ? Number(text) : 0
}

/** Whether this failed pod exhausted its index's backoff limit. */
export function isLastOfIndex({ spec }: Job, pod: Pod): boolean {
  const { isCounted, failsIndex } = matchPodFailurePolicy(spec?.podFailurePolicy, pod)
  return failsIndex || (isCounted && countIn(pod, failuresAnnotation) >= spec!.backoffLimitPerIndex!)
}

/** Of two failed pods of an index, the one that the replacement succeeds. */
export function laterOf(a: Pod | undefined, b: Pod): Pod {
  if (!a) return b
  const failures = (pod: Pod) => countIn(pod, failuresAnnotation) + countIn(pod, ignoredAnnotation)
  return failures(a) <= failures(b) && finishTimeMs(b) >= finishTimeMs(a) ? b : a
}

/** The annotations of a failed pod's replacement, or of an index's first pod. */
export function failureAnnotations({ spec }: Job, before: Pod | undefined): Record<string, string> {
  if (!before) return { [failuresAnnotation]: '0' }
  const { isCounted } = matchPodFailurePolicy(spec?.podFailurePolicy, before)
  const failures = countIn(before, failuresAnnotation) + (isCounted ? 1 : 0)
  const ignored = countIn(before, ignoredAnnotation) + (isCounted ? 0 : 1)
  return { [failuresAnnotation]: String(failures), ...(ignored > 0 ? { [ignoredAnnotation]: String(ignored) } : {}) }
}

/** Milliseconds until the successor of a failed pod may be made. */
export function indexBackoffMs(before: Pod | undefined, nowMs: number): number {
  if (!before) return 0
  const count = countIn(before, failuresAnnotation) + countIn(before, ignoredAnnotation) + 1
  return remainingBackoffMs({ count, lastMs: finishTimeMs(before) }, nowMs)
}
