import { expect, test } from 'bun:test'
import type { Job, PodFailurePolicyRule } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../object/meta.ts'
import { indexAnnotation } from './indexes.ts'
import { type JobPlan, planJob } from './job.ts'
import { trackingFinalizer } from './pod-counter.ts'
import { matchPodFailurePolicy } from './pod-failure-policy.ts'
import { matchedRule } from './success-policy.ts'

// Expectations from pkg/controller/job/{pod_failure_policy,success_policy,job_controller,indexed_job_utils}_test.go.

const startTime = '2026-01-01T00:00:00Z'
const nowMs = Date.parse('2026-01-01T01:00:00Z')
const failures = 'batch.kubernetes.io/job-index-failure-count'

interface Shape {
  index?: number
  exitCode?: number
  conditions?: string[]
  isDeleting?: boolean
  isFree?: boolean
  failures?: number
  endedAt?: string
}

function pod(name: string, phase: string, shape: Shape = {}): Pod {
  const { index = 0, exitCode = 1, conditions = [], isDeleting, isFree, endedAt = startTime } = shape
  const state = phase === 'Running' ? {} : { terminated: { exitCode, finishedAt: endedAt } }
  return {
    metadata: {
      name,
      uid: name,
      namespace: 'default',
      creationTimestamp: startTime,
      ...(isDeleting ? { deletionTimestamp: startTime } : {}),
      finalizers: isFree ? [] : [trackingFinalizer],
      annotations: { [indexAnnotation]: String(index), [failures]: String(shape.failures ?? 0) },
    },
    status: {
      phase,
      conditions: conditions.map((type) => ({ type, status: 'True' })),
      containerStatuses: [{ name: 'main', image: '', imageID: '', ready: false, restartCount: 0, state }],
    },
  }
}

const job = (spec: Partial<Job['spec']> = {}, status: Job['status'] = {}): Job => ({
  metadata: { name: 'j', uid: 'j' },
  spec: {
    completionMode: 'Indexed',
    parallelism: 3,
    completions: 3,
    template: { spec: { containers: [] } },
    ...spec,
  },
  status: { startTime, ...status },
})
const conditionsOf = ({ status }: JobPlan) => status.conditions?.map(({ type, reason }) => `${type} ${reason}`)
const indexesOf = ({ create }: JobPlan) => create.map(({ index }) => index)

const onExitCodes = { operator: 'In', values: [3, 42] }
test.each<[string, PodFailurePolicyRule, Pod, object]>([
  [
    'ignored by exit code',
    { action: 'Ignore', onExitCodes },
    pod('p', 'Failed', { exitCode: 42 }),
    { isCounted: false },
  ],
  ['another exit code', { action: 'Ignore', onExitCodes }, pod('p', 'Failed', { exitCode: 1 }), { isCounted: true }],
  [
    'any but these',
    { action: 'FailIndex', onExitCodes: { ...onExitCodes, operator: 'NotIn' } },
    pod('p', 'Failed', { exitCode: 1 }),
    { isCounted: true, failsIndex: true },
  ],
  [
    'another container',
    { action: 'FailJob', onExitCodes: { ...onExitCodes, containerName: 'other' } },
    pod('p', 'Failed', { exitCode: 3 }),
    { failsIndex: false },
  ],
  [
    'the job fails',
    { action: 'FailJob', onExitCodes },
    pod('p', 'Failed', { exitCode: 3 }),
    { failsJob: 'Container main for pod default/p failed with exit code 3 matching FailJob rule at index 0' },
  ],
  [
    'by condition',
    { action: 'FailJob', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
    pod('p', 'Failed', { conditions: ['DisruptionTarget'] }),
    { failsJob: 'Pod default/p has condition DisruptionTarget matching FailJob rule at index 0' },
  ],
])('a failed pod: %s', (_, rule, of, verdict) => {
  expect(matchPodFailurePolicy({ rules: [rule] }, of)).toMatchObject(verdict)
})

test('which indexes are enough', () => {
  const rule = (each: object) => matchedRule({ rules: [{ succeededCount: 9 }, each] }, new Set([0, 2, 3]), 6)
  expect(rule({ succeededIndexes: '0,2-3' })).toBe('Matched rules at index 1')
  expect(rule({ succeededIndexes: '0-3' })).toBeUndefined()
  expect(rule({ succeededIndexes: '0-3', succeededCount: 3 })).toBe('Matched rules at index 1')
  expect(rule({ succeededCount: 3 })).toBe('Matched rules at index 1')
  expect(rule({ succeededCount: 4 })).toBeUndefined()
})

test('a pod whose failure is ignored is replaced, and counts for nothing', () => {
  const podFailurePolicy = { rules: [{ action: 'Ignore', onExitCodes }] }
  const of = job({ podFailurePolicy, backoffLimit: 0, completionMode: 'NonIndexed', parallelism: 1 })
  const plan = planJob(of, [pod('a', 'Failed', { exitCode: 42 })], undefined, nowMs)
  expect([plan.create.length, plan.release.map(nameOf), plan.status.failed, conditionsOf(plan)]).toEqual([
    1,
    ['a'],
    0,
    undefined,
  ])
  expect(conditionsOf(planJob(of, [pod('a', 'Failed')], undefined, nowMs))).toEqual([
    'FailureTarget BackoffLimitExceeded',
  ])
})

test('with a failure policy, how a pod ends is waited for', () => {
  const podFailurePolicy = { rules: [{ action: 'FailJob', onExitCodes }] }
  const of = job({ podFailurePolicy, completions: 1, parallelism: 1 })
  const waiting = planJob(of, [pod('a', 'Running', { isDeleting: true })], undefined, nowMs)
  expect([waiting.create, waiting.release, waiting.status.terminating]).toEqual([[], [], 1])
  const ended = planJob(of, [pod('a', 'Failed', { isDeleting: true, exitCode: 3 })], undefined, nowMs)
  expect(conditionsOf(ended)).toEqual(['FailureTarget PodFailurePolicy'])
})

test('an index may fail so often; its last pod waits for the next, which takes over the count', () => {
  const of = job({ backoffLimitPerIndex: 1 })
  const others = [pod('b', 'Running', { index: 1 }), pod('c', 'Running', { index: 2 })]
  const fresh = pod('a', 'Failed', { endedAt: '2026-01-01T00:59:55Z' })
  const early = planJob(of, [fresh, ...others], undefined, nowMs)
  expect([early.create, early.release, early.checkAfterMs]).toEqual([[], [], 5000])
  const due = planJob(of, [pod('a', 'Failed'), ...others], undefined, nowMs)
  expect([due.create, due.release]).toEqual([[{ index: 0, annotations: { [failures]: '1' } }], []])
  const followed = planJob(of, [pod('a', 'Failed'), pod('d', 'Running', { failures: 1 }), ...others], undefined, nowMs)
  expect([followed.create, followed.release.map(nameOf)]).toEqual([[], ['a']])
  const last = planJob(of, [pod('d', 'Failed', { failures: 1 }), ...others], undefined, nowMs)
  expect([last.create, last.release.map(nameOf), last.status.failedIndexes]).toEqual([[], ['d'], '0'])
  expect(conditionsOf(last)).toBeUndefined()
})

test('failed indexes end the job when no other is left, or when they are too many', () => {
  const limited = job({ backoffLimitPerIndex: 0 }, { completedIndexes: '1', failedIndexes: '0' })
  const over = planJob(limited, [pod('c', 'Failed', { index: 2 })], undefined, nowMs)
  expect([conditionsOf(over), over.status.failedIndexes]).toEqual([['FailureTarget FailedIndexes'], '0,2'])
  const many = job({ backoffLimitPerIndex: 0, maxFailedIndexes: 0, completions: 9 })
  const tooMany = planJob(many, [pod('a', 'Failed'), pod('b', 'Running', { index: 1 })], undefined, nowMs)
  expect([conditionsOf(tooMany), tooMany.remove.map(nameOf)]).toEqual([
    ['FailureTarget MaxFailedIndexesExceeded'],
    ['b'],
  ])
  expect(
    indexesOf(planJob(job({ ...many.spec, maxFailedIndexes: 1 }), [pod('a', 'Failed')], undefined, nowMs)),
  ).toEqual([1, 2, 3])
})

test('enough indexes end the job; the pods of the others go, and are no failures', () => {
  const of = job({ successPolicy: { rules: [{ succeededIndexes: '0' }] } })
  const plan = planJob(of, [pod('a', 'Succeeded'), pod('b', 'Running', { index: 1 })], undefined, nowMs)
  expect(conditionsOf(plan)).toEqual(['SuccessCriteriaMet SuccessPolicy'])
  expect([plan.withdraw.map(nameOf), plan.remove, plan.status.terminating]).toEqual([['b'], [], 1])
  const going = pod('b', 'Running', { index: 1, isDeleting: true, isFree: true })
  const next = { ...of, status: plan.status }
  expect(conditionsOf(planJob(next, [pod('a', 'Succeeded', { isFree: true }), going], undefined, nowMs))).toHaveLength(
    1,
  )
  const ended = planJob(next, [pod('a', 'Succeeded', { isFree: true })], undefined, nowMs)
  expect(conditionsOf(ended)).toEqual(['SuccessCriteriaMet SuccessPolicy', 'Complete SuccessPolicy'])
  expect(ended.status).toMatchObject({ succeeded: 1, failed: 0, completedIndexes: '0' })
})

test('a job has failed only when its pods have ended', () => {
  const failing = { conditions: [{ type: 'FailureTarget', status: 'True', reason: 'BackoffLimitExceeded' }] }
  const going = pod('a', 'Running', { isDeleting: true, isFree: true })
  expect(conditionsOf(planJob(job({}, failing), [going], undefined, nowMs))).toHaveLength(1)
  const ended = { ...going, status: { phase: 'Failed' } }
  expect(conditionsOf(planJob(job({}, failing), [ended], undefined, nowMs))).toEqual([
    'FailureTarget BackoffLimitExceeded',
    'Failed BackoffLimitExceeded',
  ])
})
