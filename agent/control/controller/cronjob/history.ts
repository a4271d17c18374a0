/** A CronJob's finished Jobs, whose dates may come from a clock that has been corrected since. */
import { millisOf } from '../../../../api/object/time.ts'
import type { CronJob, Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import { byCreation, isDeleting } from '../../object/meta.ts'

/** More than the clocks of two leaders differ. */
const toleranceMs = 10 * 60_000

export const isInFuture = (time: string | undefined, nowMs: number): boolean => millisOf(time) - nowMs > toleranceMs

export function endOf(job: Job): 'Complete' | 'Failed' | undefined {
  const end = job.status?.conditions?.find(
    ({ type, status }) => (type === 'Complete' || type === 'Failed') && status === 'True',
  )
  return end?.type as 'Complete' | 'Failed' | undefined
}

/** A future date would hide all later failures. */
export function lastSuccess(cron: CronJob, jobs: readonly Job[], nowMs: number): string | undefined {
  const completed = jobs.filter((job) => endOf(job) === 'Complete').map(({ status }) => status?.completionTime)
  return [cron.status?.lastSuccessfulTime, ...completed]
    .filter((time) => time !== undefined && !isInFuture(time, nowMs))
    .sort((one, other) => millisOf(one) - millisOf(other))
    .at(-1)
}

/** The Jobs beyond the history limits. A Job that ended in the future would stay the newest, so it expires when the next run ends. */
export function expiredJobs(cron: CronJob, jobs: readonly Job[], nowMs: number): Job[] {
  const { successfulJobsHistoryLimit = 3, failedJobsHistoryLimit = 1 } = cron.spec ?? {}
  const limits = { Complete: successfulJobsHistoryLimit, Failed: failedJobsHistoryLimit }
  const finished = jobs.filter((job) => endOf(job) && !isDeleting(job))
  const misdated = finished.filter(({ status }) =>
    status?.conditions?.some(({ lastTransitionTime }) => isInFuture(lastTransitionTime, nowMs)),
  )
  const others = finished.filter((job) => !misdated.includes(job)).sort(byCreation)
  const hasRunSince = millisOf(others.at(-1)?.metadata?.creationTimestamp) >= millisOf(cron.status?.lastScheduleTime)
  const old = Object.entries(limits).flatMap(([end, limit]) => {
    const ended = others.filter((job) => endOf(job) === end)
    return ended.slice(0, Math.max(0, ended.length - limit))
  })
  return hasRunSince ? [...misdated, ...old] : old
}
