import { expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Container, PodSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { sizeOf, withSize } from '../../model/pod-size.ts'
import { newPodWorkerState } from '../../model/state.ts'
import { type PodReservation, resizeDeferralReason } from '../admission/capacity.ts'
import type { PodContext } from '../context/pod-context.ts'
import { computeResizeActions } from '../plan/resize.ts'
import { PodModel, testPod } from '../test/model.ts'
import { PodResizer } from './pod-resizer.ts'

const sized = (cpu: string, memory: string, rest: Partial<Container> = {}): Container => {
  return { name: 'a', image: 'i', resources: { requests: { cpu, memory }, limits: { cpu, memory } }, ...rest }
}

const restartFor = (resourceName: string) => ({ resizePolicy: [{ resourceName, restartPolicy: 'RestartContainer' }] })

test.each<[string, Partial<PodSpec>, Partial<PodSpec>, string[]]>([
  [
    'the same amount in other words',
    { containers: [sized('1', '1Gi')] },
    { containers: [sized('1000m', '1024Mi')] },
    [],
  ],
  ['more cpu', { containers: [sized('1', '1Gi')] }, { containers: [sized('2', '1Gi')] }, ['resize a']],
  [
    'less memory, by a policy that says so: anew, though it ends well and is not to restart on success',
    { restartPolicy: 'OnFailure', containers: [sized('1', '1Gi', restartFor('memory'))] },
    { containers: [sized('1', '1Mi', restartFor('memory'))] },
    ['kill a 30', 'start a/1'],
  ],
  [
    'more cpu, where the policy is for memory',
    { containers: [sized('1', '1Gi', restartFor('memory'))] },
    { containers: [sized('2', '1Gi', restartFor('memory'))] },
    ['resize a'],
  ],
  [
    'the pod as a whole',
    { containers: [{ name: 'a', image: 'i' }], resources: { limits: { memory: '1Gi' } } },
    { resources: { limits: { memory: '2Gi' } } },
    ['resize a'],
  ],
])('%s', (_, before, after, done) => {
  const model = new PodModel(testPod(before))
  model.settle()
  Object.assign(model.pod.spec!, after)
  expect(model.settle()).toEqual(done)
  expect(model.settle()).toEqual([])
  expect(model.pod.status?.phase).toBe('Running')
})

test('a container of an older build, which does not say what it has, is resized too', () => {
  const told: string[] = []
  const context = {
    pod: testPod({ containers: [sized('1', '1Gi')] }),
    runtime: { sandboxes: [], containers: [{ id: 'old', name: 'a', attempt: 0, state: 'running' }] },
    memory: newPodWorkerState(),
    parts: { volumes: { directoryOf: () => '/none' }, allocatable: () => node, hardware: {} },
    event: (_: string, reason: string) => told.push(reason),
  } as unknown as PodContext
  const resizer = new PodResizer(context, { claims: () => [], taken: () => [], resourcesFreed: () => {} })
  resizer.settle()
  context.pod.spec!.containers = [sized('2', '1Gi')]
  resizer.settle()
  expect(told).toEqual(['ResizeStarted'])
  expect(computeResizeActions(resizer.sized, context.runtime, context.memory).update.map(({ id }) => id)).toEqual([
    'old',
  ])
})

test('a container that was ended to be resized has not done its work, though the agent ended too', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'resize-'))
  const containers = [{ id: 'one', name: 'a', attempt: 0, state: 'exited', exitCode: 0, isReplaced: false }]
  const start = () => {
    const pod = testPod({ restartPolicy: 'OnFailure' })
    const parts = { volumes: { directoryOf: () => directory } }
    const context = { pod, runtime: { sandboxes: [], containers }, memory: newPodWorkerState(), parts }
    return new PodResizer(context as unknown as PodContext, {
      claims: () => [],
      taken: () => [],
      resourcesFreed: () => {},
    })
  }
  start().settle()
  expect(containers[0]!.isReplaced).toBe(false)
  await start().willRestart('one')
  start().settle()
  expect(containers[0]!.isReplaced).toBe(true)
  rmSync(directory, { recursive: true })
})

test('what runs keeps the size that the node lets it have', () => {
  const pod = testPod({ containers: [sized('4', '1Gi')] })
  const small = testPod({ containers: [sized('1', '1Gi')] })
  const held = withSize(pod, sizeOf(small))
  expect(held.spec!.containers[0]!.resources!.limits!.cpu).toBe('1')
  expect(withSize(pod, sizeOf(pod))).toBe(pod)
})

const claim = (
  uid: string,
  has: string,
  wants = has,
  rest: { priority?: number; waitsSinceMs?: number } = {},
): PodReservation => {
  const of = (cpu: string) => testPod({ containers: [sized(cpu, '1Mi')], priority: rest.priority })
  const allocated = of(has)
  return { uid, allocated, wanted: has === wants ? allocated : of(wants), waitsSinceMs: rest.waitsSinceMs ?? 0 }
}

const node = { cpu: '4', memory: '1Gi' }

test.each<[string, PodReservation[], string[]]>([
  ['there is room', [claim('a', '1', '2'), claim('b', '2')], ['a']],
  ['there is none', [claim('a', '1', '3'), claim('b', '2')], []],
  ['one becomes smaller first, which makes room for another', [claim('a', '1', '3'), claim('b', '2', '1')], ['b']],
  ['the more important first', [claim('a', '1', '2'), claim('b', '1', '2', { priority: 5 }), claim('c', '1')], ['b']],
  [
    'else who has waited longer',
    [claim('a', '1', '2', { waitsSinceMs: 9 }), claim('b', '1', '2'), claim('c', '1')],
    ['b'],
  ],
])('%s', (_, claims, fit) => {
  const waiting = claims.filter(({ wanted, allocated }) => wanted !== allocated)
  expect(waiting.map(({ uid }) => uid).filter((uid) => resizeDeferralReason(uid, claims, node) === undefined)).toEqual(
    fit,
  )
})

test('what one gives back lets the next in, whoever of them looks first', () => {
  const has = testPod({ containers: [sized('1', '200Mi')] })
  const waiting = (uid: string, cpu: string, memory: string, waitsSinceMs: number): PodReservation => {
    return { uid, allocated: has, wanted: testPod({ containers: [sized(cpu, memory)] }), waitsSinceMs }
  }
  const claims = [waiting('a', '1400m', '50Mi', 1), waiting('b', '100m', '700Mi', 2), waiting('c', '2500m', '200Mi', 3)]
  const grown: string[] = []
  for (let looks = 0; looks < 3; looks++) {
    for (const one of claims.toReversed()) {
      if (one.allocated === one.wanted || resizeDeferralReason(one.uid, claims, node) !== undefined) continue
      one.allocated = one.wanted
      grown.push(one.uid)
    }
  }
  expect(grown).toEqual(['a', 'b', 'c'])
})

test('who waits is told what the node has', () => {
  expect(resizeDeferralReason('a', [claim('a', '1', '3'), claim('b', '2')], node)).toBe(
    "Node didn't have enough resource: cpu, requested: 3000, used: 2000, capacity: 4000",
  )
})

test('the status tells what a pod has, until it has what it may', () => {
  const limits = (memory: string) => ({ limits: { memory }, requests: { memory } })
  const model = new PodModel(testPod({ containers: [{ name: 'a', image: 'i' }], resources: limits('1Gi') }))
  model.settle()
  model.pod.spec!.resources = limits('2Gi')
  // Planned, and not done.
  model.step(0)
  expect(model.pod.status).toMatchObject({ resources: limits('1Gi'), allocatedResources: { memory: '2Gi' } })
  model.settle()
  expect(model.pod.status!.resources).toEqual(limits('2Gi'))
})
