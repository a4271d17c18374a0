/** Judges a site after Helm has succeeded. Pure. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { jobs, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nextImagesOf } from '../../../../../api/schema/next-images.ts'
import { controllerOf, nameOf } from '../../../../control/object/meta.ts'
import { isActive, isReady, podCondition } from '../../../../control/object/pod.ts'
import type { SiteProgress } from '../shared/kind.ts'
import type { Drift } from './drift.ts'
import { annotationOf, isOfRelease, jobStateAnnotation } from './marks.ts'
import { awaitsPodDeletion, workloadKinds } from './workloads.ts'

export interface Health extends Pick<SiteProgress, 'phase' | 'message'> {
  /** When it may change without an event. */
  recheckAtMs?: number
}

export interface SiteFacts {
  list<T extends KubernetesObject>(ref: ResourceRef<T>): readonly T[]
  drift: Drift
  /** Of the HelmChart's last successful Job. */
  installedInputs: string | undefined
  /** This version has been ready in the site. */
  isProven: boolean
  /** How long the pods of a new version must stay up. */
  provingMs: number
  nowMs: number
}

const restoreAdvice = "to restore the site, change the stack's spec.revision"

export function failureOf(job: Job): string | undefined {
  const failed = job.status?.conditions?.find(({ type, status }) => type === 'Failed' && status === 'True')
  return failed && isOfRelease(job) ? (failed.reason ?? 'Failed') : undefined
}

export const isOutdated = (job: Job): boolean => annotationOf(job, jobStateAnnotation) === 'outdated'

function someOf(names: string[]): string {
  return names.slice(0, 3).join(', ') + (names.length > 3 ? ` and ${names.length - 3} more` : '')
}

/** A container that restarts quickly may leave the pod's condition unchanged. */
function upSinceMs(pod: Pod): number {
  const starts = (pod.status?.containerStatuses ?? []).map(({ state }) => state?.running?.startedAt)
  return Math.max(...[podCondition(pod, 'Ready')?.lastTransitionTime, ...starts].map((at) => Date.parse(at ?? '') || 0))
}

/** Without a readiness probe, a pod that crashes is available for a moment after each start. */
function provingHealth({ list, provingMs, nowMs }: SiteFacts): Health | undefined {
  const lasting = list(pods).filter(
    (pod) => isActive(pod) && /^(Replica|Stateful|Daemon)Set$/.test(controllerOf(pod)?.kind ?? ''),
  )
  const pod = lasting.find((one) => !isReady(one) || upSinceMs(one) + provingMs > nowMs)
  if (!pod) return undefined
  const message = `the pod ${nameOf(pod)} has not stayed ready for ${provingMs / 1000} s`
  return { phase: 'Updating', message, recheckAtMs: isReady(pod) ? upSinceMs(pod) + provingMs : undefined }
}

export function releaseHealth(facts: SiteFacts): Health {
  const { list, drift, isProven } = facts
  for (const job of list(jobs)) {
    if (isOutdated(job)) return { phase: 'Updating', message: `Job ${nameOf(job)} is being replaced` }
    const reason = failureOf(job)
    if (reason) return { phase: 'Failed', message: `Job ${nameOf(job)} has failed (${reason})` }
  }
  const phase = isProven ? 'Drifted' : 'Failed'
  if (drift.inputs === undefined || drift.inputs !== (facts.installedInputs ?? drift.inputs))
    return { phase, message: `its Helm release was removed, damaged or rolled back; ${restoreAdvice}` }
  // A Job that has done its work may be deleted.
  const missing = drift.missing.flatMap(({ kind, name }) => (isProven && kind === 'Job' ? [] : `${kind} ${name}`))
  if (missing.length > 0) return { phase, message: `missing: ${someOf(missing)}; ${restoreAdvice}` }
  for (const { ref, isReady } of workloadKinds) {
    const unready = list(ref).find((one) => !isReady(one))
    const wait = list(ref).find(nextImagesOf)
    if (wait) return { phase: 'Updating', message: `${ref.kind} ${nameOf(wait)}: ${nextImagesOf(wait)!.message}` }
    if (unready) return { phase: 'Updating', message: `${ref.kind} ${nameOf(unready)} is not ready` }
    const waiting = isProven ? undefined : list(ref).find(awaitsPodDeletion)
    const advice = 'has the strategy OnDelete, and waits for you to delete its pods'
    if (waiting) return { phase: 'Updating', message: `${ref.kind} ${nameOf(waiting)} ${advice}` }
  }
  const proving = isProven ? undefined : provingHealth(facts)
  if (proving) return proving
  return {
    phase: 'Ready',
    ...(drift.changed.length > 0 && { message: `changed in the site: ${someOf(drift.changed)}` }),
  }
}
