import { expect, test } from 'bun:test'
import type { CronJob, Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import { nameOf } from '../../object/meta.ts'
import { planCronJob, referenceTo } from './cronjob.ts'

const hour = (text: string) => Date.parse(`2026-01-01T${text}:00Z`)

const cron = (spec: Partial<CronJob['spec']> = {}, status: CronJob['status'] = {}): CronJob => ({
  metadata: { name: 'c', namespace: 'default', uid: 'c', creationTimestamp: '2026-01-01T10:30:00Z' },
  spec: { schedule: '0 * * * *', jobTemplate: { spec: { template: { spec: { containers: [] } } } }, ...spec },
  status,
})

const job = (name: string, end?: 'Complete' | 'Failed', created = '2026-01-01T11:00:00Z'): Job => ({
  metadata: { name, uid: name, creationTimestamp: created },
  status: end && { conditions: [{ type: end, status: 'True' }], completionTime: '2026-01-01T11:30:00Z' },
})

// Source: pkg/controller/cronjob/cronjob_controllerv2_test.go, TestControllerV2SyncCronJob.
test.each<[string, CronJob, Job[], string, string | undefined, string[]]>([
  ['not yet', cron(), [], '10:59', undefined, []],
  ['due', cron(), [], '11:00', 'c-29454420', []],
  ['due, but suspended', cron({ suspend: true }), [], '11:00', undefined, []],
  ['started already', cron({}, { lastScheduleTime: '2026-01-01T11:00:00Z' }), [], '11:30', undefined, []],
  ['missed, within the deadline', cron({ startingDeadlineSeconds: 600 }), [], '11:09', 'c-29454420', []],
  ['missed by more than the deadline', cron({ startingDeadlineSeconds: 600 }), [], '11:20', undefined, []],
  ['several missed: the newest', cron(), [], '14:20', 'c-29454600', []],
  ['still running: allowed', cron({}, { active: [referenceTo(job('j'))] }), [job('j')], '11:00', 'c-29454420', []],
  [
    'still running: forbidden',
    cron({ concurrencyPolicy: 'Forbid' }, { active: [referenceTo(job('j'))] }),
    [job('j')],
    '11:00',
    undefined,
    [],
  ],
  [
    'still running: replaced',
    cron({ concurrencyPolicy: 'Replace' }, { active: [referenceTo(job('j'))] }),
    [job('j')],
    '11:00',
    'c-29454420',
    ['j'],
  ],
])('%s', (_, of, jobs, time, created, removed) => {
  const plan = planCronJob(of, jobs, hour(time))
  expect(plan.create?.metadata?.name).toBe(created)
  expect(plan.remove.map(nameOf)).toEqual(removed)
  if (created) {
    expect(plan.create?.metadata?.ownerReferences).toMatchObject([{ kind: 'CronJob', uid: 'c', controller: true }])
    expect(plan.status.lastScheduleTime).toBe(
      plan.create!.metadata!.annotations!['batch.kubernetes.io/cronjob-scheduled-timestamp'],
    )
  }
})

test('old jobs go beyond the limits of history; the last success is noted', () => {
  const ended = [1, 2, 3, 4, 5].map((n) => job(`ok-${n}`, 'Complete', `2026-01-01T0${n}:00:00Z`))
  const failed = [1, 2].map((n) => job(`bad-${n}`, 'Failed', `2026-01-01T0${n}:00:00Z`))
  const plan = planCronJob(cron({}, { active: [referenceTo(job('ok-5'))] }), [...ended, ...failed], hour('11:40'))
  expect(plan.remove.map(nameOf)).toEqual(['ok-1', 'ok-2', 'bad-1'])
  expect(plan.status).toMatchObject({ lastSuccessfulTime: '2026-01-01T11:30:00Z' })
  expect(plan.status.active).toBeUndefined()
  expect(plan.events.map(({ message }) => message)).toEqual(['Saw completed job: ok-5, condition: Complete'])
})

test('more than 100 missed times are told, and only the newest is made up for', () => {
  const plan = planCronJob(cron({ schedule: '* * * * *' }), [], hour('15:00'))
  expect(plan.events[0]?.reason).toBe('TooManyMissedTimes')
  expect(plan.create?.metadata?.name).toBe(`c-${hour('15:00') / 60_000}`)
})

test('a start that is forbidden is told once, though it is looked at every minute', () => {
  const busy = cron({ concurrencyPolicy: 'Forbid' }, { active: [referenceTo(job('j'))] })
  const reasons = (time: string) => planCronJob(busy, [job('j')], hour(time)).events.map(({ reason }) => reason)
  expect([reasons('11:00'), reasons('11:01')]).toEqual([['JobAlreadyActive'], []])
  expect(planCronJob(busy, [job('j')], hour('11:01')).checkAfterMs).toBe(60_000)
})

test('times are those of the zone that it names', () => {
  const spec = { schedule: '30 12 * * *', timeZone: 'Asia/Kolkata' }
  expect(planCronJob(cron(spec), [], hour('06:59')).create).toBeUndefined()
  const early = cron(spec)
  early.metadata!.creationTimestamp = '2026-01-01T05:00:00Z'
  expect(planCronJob(early, [], hour('07:00')).create?.metadata?.name).toBe(`c-${hour('07:00') / 60_000}`)
  const unknown = planCronJob(cron({ timeZone: 'Mars/Olympus' }), [], hour('12:00'))
  expect([unknown.create, unknown.events[0]?.reason]).toEqual([undefined, 'UnknownTimeZone'])
})

test('a day that never comes is warned of', () => {
  const { create, events } = planCronJob(cron({ schedule: '59 23 31 2 *' }), [], hour('12:00'))
  expect([create, events[0]?.reason]).toEqual([undefined, 'InvalidSchedule'])
})

/** Starts of a daily CronJob in five days, while the clock is wrong for all of the third. */
test.each<[string, number, string[]]>([
  ['right', 0, ['01 24:00', '02 24:00', '03 24:00', '04 24:00', '05 24:00']],
  ['an hour ahead', 1, ['01 24:00', '02 24:00', '03 23:00', '04 24:00', '05 24:00']],
  ['an hour behind', -1, ['01 24:00', '02 24:00', '04 00:10', '04 24:00', '05 24:00']],
  ['a year ahead: one more', 365 * 24, ['01 24:00', '02 24:00', '03 00:10', '03 24:00', '04 24:00', '05 24:00']],
])('a daily CronJob under a clock that is %s', (_, aheadHours, expected) => {
  const daily = cron({ schedule: '@daily' })
  const jobs: Job[] = []
  const starts: string[] = []
  for (let minute = 0; minute <= (5 * 24 - 11) * 60; minute += 10) {
    const realMs = hour('11:00') + minute * 60_000
    const isWrong = new Date(realMs - 1).getUTCDate() === 3
    const plan = planCronJob(daily, jobs, realMs + (isWrong ? aheadHours * 3_600_000 : 0))
    daily.status = plan.status
    if (!plan.create) continue
    const text = new Date(realMs - 1).toISOString()
    const isMidnight = new Date(realMs).getUTCHours() === 0 && new Date(realMs).getUTCMinutes() === 0
    starts.push(`${text.slice(8, 10)} ${isMidnight ? '24:00' : new Date(realMs).toISOString().slice(11, 16)}`)
    jobs.push(plan.create)
  }
  expect(starts).toEqual(expected)
})

test('Jobs from a clock in the future neither count as the last success nor outlast the next run', () => {
  const future = '2026-10-01T00:00:00Z'
  const misdated = ['Complete', 'Failed'].map((type) => ({
    ...job(type, undefined, future),
    status: { conditions: [{ type, status: 'True', lastTransitionTime: future }], completionTime: future },
  }))
  const jobs = [...misdated, job('ok', 'Complete'), job('bad', 'Failed')]
  const after = (lastScheduleTime: string) =>
    planCronJob(cron({}, { lastScheduleTime, lastSuccessfulTime: future }), jobs, hour('11:40'))
  expect(after(future)).toMatchObject({ remove: [], status: { lastSuccessfulTime: '2026-01-01T11:30:00Z' } })
  expect(after('2026-01-01T11:00:00Z').remove).toEqual(misdated)
})

test('a frequent CronJob continues after the time was set back by two hours', () => {
  const frequent = cron({ schedule: '* * * * *' }, { lastScheduleTime: '2026-01-01T14:00:00Z' })
  const { status } = planCronJob(frequent, [], hour('12:00'))
  expect(planCronJob({ ...frequent, status }, [], hour('12:01')).create).toBeDefined()
})
