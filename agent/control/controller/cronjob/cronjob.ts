import { millisOf, timestamp } from '../../../../api/object/time.ts'
import { nextTimeMs, parseSchedule, type Schedule } from '../../../../api/schema/cron/schedule.ts'
import { cronjobs } from '../../../../api/schema/generated/resources.ts'
import type { CronJob, CronJobStatus, Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { ObjectReference } from '../../../../api/schema/generated/types/core-v1.ts'
import { isTimeZone, zoneNamed } from '../../../../api/schema/time-zone/zones.ts'
import { controllerReference, isDeleting, nameOf, namespaceOf, uidOf } from '../../object/meta.ts'
import { scheduledTimeAnnotation } from '../../object/tick.ts'
import { endOf, expiredJobs, isInFuture, lastSuccess } from './history.ts'

/** More missed times than this are told, and skipped. */
const manyMissed = 100
/**
 * A last start so far in the future was made by a clock that was wrong, and no longer counts; a clock that was set back
 * by less comes to it again, and nothing runs twice. Source: cron(8), which has the same limit.
 */
const maxAheadMs = 3 * 3_600_000
/** The clock may be set while nothing happens, so that a far start is not slept towards in one go. */
const maxSleepMs = 60_000

export interface CronJobPlan {
  create?: Job
  /** What is replaced, and old finished ones. */
  remove: Job[]
  status: CronJobStatus
  events: { type: 'Normal' | 'Warning'; reason: string; message: string }[]
  checkAfterMs?: number
}

/**
 * Plans one sync: records finished Jobs, starts a due Job unless the policy forbids it, and deletes old Jobs.
 * Source: k8s.io/kubernetes/pkg/controller/cronjob/{cronjob_controllerv2,utils}.go.
 * @param jobs those that the CronJob controls
 */
export function planCronJob(cron: CronJob, jobs: readonly Job[], nowMs: number): CronJobPlan {
  const plan: CronJobPlan = { remove: expiredJobs(cron, jobs, nowMs), status: { ...cron.status }, events: [] }
  noteFinished(cron, jobs, nowMs, plan)
  if (isDeleting(cron) || cron.spec?.suspend) return plan
  const warn = (reason: string, message: string) => plan.events.push({ type: 'Warning', reason, message })
  const { timeZone = 'UTC' } = cron.spec ?? {}
  if (!isTimeZone(timeZone)) {
    warn('UnknownTimeZone', `invalid timeZone: "${timeZone}": unknown time zone ${timeZone}`)
    return plan
  }
  let schedule: Schedule
  try {
    schedule = parseSchedule(cron.spec?.schedule ?? '')
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    warn('UnparseableSchedule', `unparseable schedule: "${cron.spec?.schedule}" : ${why}`)
    return plan
  }
  const next: NextTime = (afterMs) => nextTimeMs(schedule, afterMs, timeZone)
  const nextMs = next(nowMs)
  if (nextMs === undefined) warn('InvalidSchedule', `invalid schedule: ${cron.spec?.schedule} : that day never comes`)
  else plan.checkAfterMs = Math.min(maxSleepMs, nextMs - nowMs + 100)
  const startMs = lastStartMs(cron)
  // A frequent schedule does not wait even for less, because it would miss runs.
  const wouldMissRuns = isInFuture(cron.status?.lastScheduleTime, nowMs) && startMs > (nextMs ?? startMs)
  if (wouldMissRuns || startMs - nowMs > maxAheadMs) {
    // Counted from now on: what was due while the clock was wrong is not made up for.
    plan.status.lastScheduleTime = timestamp(nowMs)
    return plan
  }
  const due = mostRecentMs(cron, next, startMs, nowMs)
  if (due.timeMs !== undefined) start(cron, jobs, due.timeMs, nowMs, plan)
  if (plan.create && due.missed > manyMissed) {
    const advice = 'Set or decrease .spec.startingDeadlineSeconds or check clock skew'
    warn('TooManyMissedTimes', `too many missed start times. ${advice}`)
  }
  return plan
}

function start(cron: CronJob, jobs: readonly Job[], timeMs: number, nowMs: number, plan: CronJobPlan): void {
  const { startingDeadlineSeconds, concurrencyPolicy = 'Allow' } = cron.spec ?? {}
  const time = timestamp(timeMs)
  if (startingDeadlineSeconds !== undefined && timeMs + startingDeadlineSeconds * 1000 < nowMs) {
    const told = new Date(timeMs).toUTCString().replace('GMT', '+0000')
    const message = `Missed scheduled time to start a job: ${told}`
    plan.events.push({ type: 'Warning', reason: 'MissSchedule', message })
    return
  }
  const name = jobName(cron, timeMs)
  if (millisOf(cron.status?.lastScheduleTime) === timeMs) return
  const active = jobs.filter((job) => plan.status.active?.some(({ uid }) => uid === uidOf(job)))
  if (concurrencyPolicy === 'Forbid' && active.length > 0) {
    const message = 'Not starting job because prior execution is running and concurrency policy is Forbid'
    // Told once, and not at every later look.
    const isDueNow = nowMs - timeMs < maxSleepMs
    if (isDueNow) plan.events.push({ type: 'Normal', reason: 'JobAlreadyActive', message })
    return
  }
  if (concurrencyPolicy === 'Replace') {
    plan.remove.push(...active)
    plan.status.active = plan.status.active?.filter(({ uid }) => !active.some((job) => uidOf(job) === uid))
  }
  plan.status.lastScheduleTime = time
  const made = jobs.find((job) => nameOf(job) === name)
  if (!made) plan.create = jobOf(cron, name, timeMs)
  else if (!endOf(made) && !isActive(plan, made)) {
    // Its leader ended before it could write the status.
    plan.status.active = [...(plan.status.active ?? []), referenceTo(made)]
  }
}

function jobName(cron: CronJob, timeMs: number): string {
  return `${nameOf(cron)}-${Math.floor(timeMs / 60_000)}`
}

function jobOf(cron: CronJob, name: string, timeMs: number): Job {
  const { metadata, spec } = cron.spec!.jobTemplate
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name,
      namespace: namespaceOf(cron),
      labels: { ...metadata?.labels },
      annotations: { ...metadata?.annotations, [scheduledTimeAnnotation]: zonedTime(timeMs, cron.spec?.timeZone) },
      ownerReferences: [controllerReference(cronjobs, cron)],
    },
    spec: structuredClone(spec),
  }
}

/** As the clocks of the zone show it, with their distance from UTC. */
function zonedTime(timeMs: number, timeZone = 'UTC'): string {
  const aheadMinutes = Math.round(zoneNamed(timeZone)!(timeMs) / 60_000)
  if (aheadMinutes === 0) return timestamp(timeMs)
  const two = (value: number) => String(Math.floor(value)).padStart(2, '0')
  const distance = Math.abs(aheadMinutes)
  const offset = `${aheadMinutes < 0 ? '-' : '+'}${two(distance / 60)}:${two(distance % 60)}`
  return timestamp(timeMs + aheadMinutes * 60_000).replace('Z', offset)
}

export function referenceTo(job: Job): ObjectReference {
  const { name, namespace, uid, resourceVersion } = job.metadata ?? {}
  return { apiVersion: 'batch/v1', kind: 'Job', name, namespace, uid, resourceVersion }
}

/** The schedule's first time after another one. */
type NextTime = (afterMs: number) => number | undefined

function lastStartMs({ status, metadata }: CronJob): number {
  return millisOf(status?.lastScheduleTime ?? metadata?.creationTimestamp)
}

/** The newest time that has come since the last start, and how many came. */
function mostRecentMs(
  cron: CronJob,
  nextAfter: NextTime,
  startMs: number,
  nowMs: number,
): { timeMs?: number; missed: number } {
  const { startingDeadlineSeconds } = cron.spec ?? {}
  const deadlineMs = startingDeadlineSeconds === undefined ? startMs : nowMs - startingDeadlineSeconds * 1000
  let timeMs: number | undefined
  let missed = 0
  let next = nextAfter(Math.max(startMs, deadlineMs))
  while (next !== undefined && next <= nowMs) {
    timeMs = next
    missed++
    // Times can be many after a long stop: jump close to now.
    const isTooMany = missed > manyMissed
    if (isTooMany) return { timeMs: lastBefore(nextAfter, nowMs) ?? timeMs, missed }
    next = nextAfter(next)
  }
  return { timeMs, missed }
}

/** Looks back in growing steps for the newest time that has come. */
function lastBefore(nextAfter: NextTime, nowMs: number): number | undefined {
  for (let backMs = 3_600_000; backMs <= 366 * 86_400_000; backMs *= 24) {
    let found: number | undefined
    let next = nextAfter(nowMs - backMs)
    while (next !== undefined && next <= nowMs) {
      found = next
      next = nextAfter(next)
    }
    if (found !== undefined) return found
  }
  return undefined
}

function isActive({ status }: CronJobPlan, job: Job): boolean {
  return status.active?.some(({ uid }) => uid === uidOf(job)) ?? false
}

function noteFinished(cron: CronJob, jobs: readonly Job[], nowMs: number, plan: CronJobPlan): void {
  const { status } = plan
  const normal = (reason: string, message: string) => plan.events.push({ type: 'Normal', reason, message })
  const active: ObjectReference[] = []
  for (const reference of status.active ?? []) {
    const job = jobs.find((other) => uidOf(other) === reference.uid)
    if (!job) normal('MissingJob', `Active job went missing: ${reference.name}`)
    else if (endOf(job)) normal('SawCompletedJob', `Saw completed job: ${nameOf(job)}, condition: ${endOf(job)}`)
    else active.push(reference)
  }
  for (const job of jobs) {
    // Somebody made it by hand: it keeps no other from starting. Told once, and not at every later look.
    const isNew = nowMs - millisOf(job.metadata?.creationTimestamp) < maxSleepMs
    if (!endOf(job) && !isActive(plan, job) && isNew) {
      const message = `Saw a job that the controller did not create or forgot: ${nameOf(job)}`
      plan.events.push({ type: 'Warning', reason: 'UnexpectedJob', message })
    }
  }
  status.lastSuccessfulTime = lastSuccess(cron, jobs, nowMs)
  status.active = active.length > 0 ? active : undefined
  if (cron.status?.lastScheduleTime !== undefined) status.lastScheduleTime = cron.status.lastScheduleTime
}
