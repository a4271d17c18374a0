/** Upstream: ValidateCronJobCreate. */
import { parseSchedule } from '../../cron/schedule.ts'
import type { CronJob, JobSpec } from '../../generated/types/batch-v1.ts'
import { isTimeZone } from '../../time-zone/zones.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { validateJobSpec } from './job.ts'

/** The controller appends a dash and ten digits to make a job's name of at most 63. */
const maxNameLength = 52

export function validateNewCronJob({ metadata }: CronJob, errors: FieldErrors): void {
  const name = metadata?.name ?? ''
  if (name.length > maxNameLength) errors.invalid('metadata.name', name, 'must be no more than 52 characters')
}

export function validateCronJob({ spec }: CronJob, errors: FieldErrors): void {
  if (!spec?.schedule) errors.required('spec.schedule')
  else validateSchedule(spec.schedule, errors)
  errors.nonNegative('spec.startingDeadlineSeconds', spec?.startingDeadlineSeconds)
  errors.nonNegative('spec.successfulJobsHistoryLimit', spec?.successfulJobsHistoryLimit)
  errors.nonNegative('spec.failedJobsHistoryLimit', spec?.failedJobsHistoryLimit)
  errors.oneOf('spec.concurrencyPolicy', spec?.concurrencyPolicy, ['Allow', 'Forbid', 'Replace'])
  if (spec?.timeZone !== undefined) validateTimeZone(spec.timeZone, errors)
  const job = spec?.jobTemplate?.spec ?? ({} as JobSpec)
  const path = 'spec.jobTemplate.spec'
  validateJobSpec(job, path, errors)
  if (job.selector) errors.invalid(`${path}.selector`, job.selector, '`selector` will be auto-generated')
  if (job.manualSelector) errors.notSupported(`${path}.manualSelector`, true, ['false', 'nil'])
}

function validateSchedule(schedule: string, errors: FieldErrors): void {
  const path = 'spec.schedule'
  if (schedule.includes('TZ')) {
    errors.invalid(path, schedule, 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead')
    return
  }
  try {
    parseSchedule(schedule)
  } catch (error) {
    errors.invalid(path, schedule, error instanceof Error ? error.message : String(error))
  }
}

function validateTimeZone(name: string, errors: FieldErrors): void {
  const path = 'spec.timeZone'
  if (name === '') errors.invalid(path, name, 'timeZone must be nil or non-empty string')
  else if (!isTimeZone(name)) errors.invalid(path, name, `unknown time zone ${name}`)
}
