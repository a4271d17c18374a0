import { timestamp } from '../../../../../api/object/time.ts'
import type { CronJob, Job } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { failedAt, hasFailed, named } from './rules.ts'
import { isMuted } from './selection.ts'
import { jobFailed, subjectOf } from './warnings.ts'

export function deletesFailedJobs({ spec }: CronJob): boolean {
  return spec?.failedJobsHistoryLimit === 0 || spec?.jobTemplate.spec?.ttlSecondsAfterFinished !== undefined
}

/** Remembers the failures of CronJobs whose Jobs are deleted automatically, because that deletion is no recovery. */
export class CronFailures {
  /** The time of the last failure, by the CronJob's namespace and UID. */
  #failedAt = new Map<string, string>()

  note(job: Job): void {
    if (!hasFailed(job) || isMuted(job)) return
    const owner = job.metadata?.ownerReferences?.find(({ kind, controller }) => controller && kind === 'CronJob')
    const key = `${job.metadata?.namespace}/${owner?.uid}`
    if (owner && failedAt(job) > (this.#failedAt.get(key) ?? '')) this.#failedAt.set(key, failedAt(job))
  }

  /** The CronJobs that have not succeeded since they failed. Forgets those not given. `listed` may be from the previous leader. */
  failing(cronJobs: readonly CronJob[], listed: readonly Warning[], nowMs: number): CronJob[] {
    const subjects = new Set(listed.filter(({ code }) => code === jobFailed.kind.code).map(({ subject }) => subject))
    const known = this.#failedAt
    this.#failedAt = new Map()
    return cronJobs.filter((cronJob) => {
      const { metadata, spec, status: { lastScheduleTime = '', lastSuccessfulTime = '' } = {} } = cronJob
      const key = `${metadata?.namespace}/${metadata?.uid}`
      const failed = known.get(key) ?? (subjects.has(subjectOf(named(cronJob))) ? lastScheduleTime : '')
      // No success would be later than a failure under a clock in the future.
      if (failed) this.#failedAt.set(key, Date.parse(failed) > nowMs ? timestamp(nowMs) : failed)
      return failed > lastSuccessfulTime && !spec?.suspend
    })
  }
}
