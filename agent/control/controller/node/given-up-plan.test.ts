import { expect, test } from 'bun:test'
import { type Verdict, verdictAnnotation } from '../../../../api/object/site.ts'
import { timestamp } from '../../../../api/object/time.ts'
import type { Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { type GivenUpPods, givenUpPodsAnnotation } from '../../../network/address/given-up-pods.ts'
import { fenceAnnotation, formatFenceMark } from '../../object/fencing.ts'
import { type PodFacts, planGivenUp } from './given-up-plan.ts'

const nowMs = 1_000_000
const since = timestamp(nowMs - 20_000)
const fencedAtMs = nowMs - 5000

interface NodeState {
  ready?: string
  verdict?: Verdict
  isFenced?: boolean
  listed?: GivenUpPods
}

function nodeOf({ ready = 'Unknown', verdict, isFenced, listed }: NodeState): Node {
  const annotations = {
    ...(verdict && { [verdictAnnotation]: verdict }),
    ...(isFenced && { [fenceAnnotation]: formatFenceMark({ id: '1', isComplete: false, atMs: fencedAtMs }) }),
    ...(listed && { [givenUpPodsAnnotation]: JSON.stringify(listed) }),
  }
  const conditions = [{ type: 'Ready', status: ready, lastTransitionTime: since }]
  return { metadata: { name: 'a', annotations }, status: { conditions } }
}

interface PodState extends Partial<Omit<PodFacts, 'pod'>> {
  graceLeftMs?: number
  reason?: string
  owner?: string
  createdMs?: number
  phase?: string
  spec?: Pod['spec']
}

function podOf({ graceLeftMs, reason, owner, createdMs = 0, phase = 'Running', spec, ...facts }: PodState): PodFacts {
  const pod: Pod = {
    metadata: {
      creationTimestamp: timestamp(createdMs),
      deletionTimestamp: graceLeftMs === undefined ? undefined : timestamp(nowMs + graceLeftMs),
      ownerReferences: owner ? [{ apiVersion: 'apps/v1', kind: owner, name: 'a', uid: 'a', controller: true }] : [],
    },
    spec: spec ?? { containers: [] },
    status: {
      phase,
      podIP: '10.42.1.5',
      podIPs: [{ ip: '10.42.1.5' }, { ip: 'fd42::5' }],
      conditions: reason ? [{ type: 'DisruptionTarget', status: 'True', reason }] : [],
    },
  }
  return { pod, isGone: false, isAutonomous: false, isBound: false, ...facts }
}

const addresses = ['10.42.1.5', 'fd42::5']
const terminating = { graceLeftMs: 30_000 }
const database = { owner: 'StatefulSet', isBound: true, isAutonomous: true }
const fenced = { ready: 'True', isFenced: true }
const plan = (node: NodeState, ...pods: PodState[]) => planGivenUp(nodeOf(node), pods.map(podOf), nowMs)

test.each<[string, NodeState, PodState]>([
  ['deleted on a dead node', { verdict: 'dead' }, terminating],
  ['evicted from a lost site', { verdict: 'lost' }, { ...terminating, reason: 'DeletionByFailover' }],
  ['evicted after its toleration', {}, { ...terminating, reason: 'DeletionByTaintManager' }],
  ['past its grace period on an unreachable node', {}, { graceLeftMs: 0 }],
  ['deleted by force on an unreachable node', {}, { isGone: true }],
  ['a protected database on a fenced server', fenced, database],
  ['protected, and evicted from a fenced server', fenced, { ...terminating, isBound: true }],
])('a pod is given up if it is %s', (_, node, pod) => {
  expect(plan(node, pod).givenUp?.addresses).toEqual(addresses)
})

test.each<[string, NodeState, PodState]>([
  ['tolerates the death of its node', { verdict: 'dead' }, {}],
  ['is behind a cut line', { verdict: 'cut-off' }, {}],
  ['is terminating behind a cut line', { verdict: 'cut-off' }, terminating],
  ['is managed by its cut-off site', { verdict: 'cut-off' }, { graceLeftMs: 0, isAutonomous: true }],
  ['is terminating on a ready node', { ready: 'True' }, { graceLeftMs: 0 }],
  ['was deleted by force on a ready node', { ready: 'True' }, { isGone: true }],
  ['is evicted from a NotReady node', { ready: 'False' }, { ...terminating, reason: 'DeletionByTaintManager' }],
  ['is evicted from a node that has just returned', { ready: 'True', verdict: 'dead' }, terminating],
  ['is on a fenced server, but not protected', fenced, { ...terminating, owner: 'StatefulSet' }],
  ['is a DaemonSet pod on a fenced server', fenced, { ...database, owner: 'DaemonSet' }],
  ['was started after the fence', fenced, { ...database, createdMs: nowMs }],
  ['had finished', { verdict: 'dead' }, { ...terminating, phase: 'Succeeded' }],
])('a pod keeps its connections if it %s', (_, node, pod) => {
  expect(plan(node, pod).givenUp).toBeUndefined()
})

test('the plan is repeated when a grace period ends', () => {
  expect(plan({}, terminating).nextMs).toBe(nowMs + 30_000)
})

test('an address stays listed during its outage, unless another pod has it', () => {
  const listed = { unreachableSince: since, addresses, hostPorts: [] }
  expect(plan({ listed }).givenUp).toEqual(listed)
  expect(plan({ isFenced: true, listed: { fencedAtMs, addresses, hostPorts: [] } }).givenUp).toEqual({
    ...listed,
    fencedAtMs,
  })
  expect(plan({ listed }, {}).givenUp).toBeUndefined()
  expect(plan({ listed, ready: 'True' }).givenUp).toBeUndefined()
  expect(plan({ listed: { ...listed, unreachableSince: timestamp(0) } }).givenUp).toBeUndefined()
})

test("a hostNetwork pod is listed by its TCP ports, and never by the host's address", () => {
  const ports = [{ containerPort: 80 }, { containerPort: 53, protocol: 'UDP' }]
  const spec = { hostNetwork: true, containers: [{ name: 'main', ports }] }
  expect(plan({ verdict: 'dead' }, { ...terminating, spec }).givenUp).toMatchObject({ addresses: [], hostPorts: [80] })
})
