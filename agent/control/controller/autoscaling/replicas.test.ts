import { expect, test } from 'bun:test'
import { type NormalizeCase, type ReplicaCase, readCases } from '../../../../test/fixtures/autoscaling/cases.ts'
import { ScalingHistory } from './history.ts'
import { usageOf } from './measurement.ts'
import { normalize } from './normalize.ts'
import { byAverage, byAverageValue, byUtilization, byValue, type Proposal, totalOf } from './replica-count.ts'

const nowMs = Date.UTC(2026, 0, 1)
const cases = await readCases()

function proposalOf(one: ReplicaCase): Proposal {
  const { kind, pods, metrics = [], resource = '', container, target, values = [], current, down, up } = one
  const workload = { pods, replicas: current, tolerances: { down, up }, nowMs }
  const measured = usageOf(metrics, resource, container)
  const total = totalOf(values.map(BigInt))
  if (kind === 'utilization') return byUtilization(workload, measured, { resource, container, percent: target })
  if (kind === 'average') return byAverage(workload, measured, { resource, target: BigInt(target) })
  if (kind === 'pods') return byAverage(workload, measured, { target: BigInt(target) })
  return kind.endsWith('Average')
    ? byAverageValue(workload, total, BigInt(target))
    : byValue(workload, total, BigInt(target))
}

function told(one: ReplicaCase): ReplicaCase['answer'] {
  try {
    const { replicas, usage, utilization } = proposalOf(one)
    return { replicas, ...(utilization && { utilization }), ...(usage && { usage: Number(usage) }) }
  } catch (error) {
    return { replicas: 0, error: (error as Error).message }
  }
}

test('metrics ask for as many replicas as in Kubernetes', () => {
  const replicas = cases.filter((one) => one.kind !== 'normalize')
  expect(replicas.length).toBeGreaterThan(500)
  // Of several pods that lack something, upstream names any.
  const ofAnyPod = ({ error, ...answer }: ReplicaCase['answer']) => ({ ...answer, error: error?.split(' in ')[0] })
  for (const one of replicas)
    expect({ one, answer: ofAnyPod(told(one)) }).toEqual({ one, answer: ofAnyPod(one.answer) })
})

test('windows, policies and bounds leave as much of it as in Kubernetes', () => {
  const all = cases.filter((one): one is NormalizeCase => one.kind === 'normalize')
  expect(all.length).toBeGreaterThan(300)
  for (const one of all) {
    const history = new ScalingHistory()
    for (const name of ['recommendations', 'ups', 'downs'] as const) {
      history[name].push(...one[name].map(([replicas, seconds]) => ({ replicas, atMs: nowMs - seconds * 1000 })))
    }
    const { replicas, conditions } = normalize(one, history, nowMs)
    const said = conditions.map(({ type, status, reason, message }) => [type, status, reason, message])
    expect({ one, replicas, said }).toEqual({ one, replicas: one.answer.replicas, said: one.answer.conditions })
  }
})
