import type { Job } from '../../../api/schema/generated/types/batch-v1.ts'
import { controllerOf } from './meta.ts'

export const scheduledTimeAnnotation = 'batch.kubernetes.io/cronjob-scheduled-timestamp'

/** The scheduled time of a CronJob's Job, in seconds since the epoch. Undefined for a Job that was created by hand. */
export function tickOf(job: Job): number | undefined {
  const time = controllerOf(job)?.kind === 'CronJob' ? job.metadata?.annotations?.[scheduledTimeAnnotation] : undefined
  return Date.parse(time ?? '') / 1000 || undefined
}
