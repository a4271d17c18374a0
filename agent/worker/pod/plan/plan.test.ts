import { describe, expect, test } from 'bun:test'
import { Random } from '../../../../test/random/random.ts'
import { latest } from '../../model/state.ts'
import { PodModel, startMs, testPod } from '../test/model.ts'
import { planPod } from './plan.ts'

const container = (name: string, rest = {}) => ({ name, image: 'i', ...rest })
const sidecar = (name: string, rest = {}) => container(name, { restartPolicy: 'Always', ...rest })

describe('a pod begins', () => {
  test('volumes, sandbox, container', () => {
    expect(new PodModel(testPod({})).settle()).toEqual(['volumes', 'sandbox 0', 'start a/0'])
  })

  test('init containers one after the other, then all others', () => {
    const model = new PodModel(
      testPod({ initContainers: [container('i1'), container('i2')], containers: [container('a'), container('b')] }),
    )
    expect(model.settle()).toEqual(['volumes', 'sandbox 0', 'start i1/0'])
    model.end('i1', 0)
    expect(model.settle()).toEqual(['start i2/0'])
    expect(model.pod.status!.phase).toBe('Pending')
    model.end('i2', 0)
    expect(model.settle()).toEqual(['start a/0', 'start b/0'])
    expect(model.pod.status!.phase).toBe('Running')
  })

  test('a sidecar stays, and lets the next begin once its startup probe succeeded', () => {
    const model = new PodModel(testPod({ initContainers: [sidecar('s'), container('i')] }))
    expect(model.settle()).toEqual(['volumes', 'sandbox 0', 'start s/0', 'start i/0'])
    const waiting = new PodModel(testPod({ initContainers: [sidecar('s', { startupProbe: {} }), container('i')] }))
    expect(waiting.settle()).toEqual(['volumes', 'sandbox 0', 'start s/0'])
    waiting.memory.probes.set('c1', { startup: 'unknown' })
    expect(waiting.settle()).toEqual([])
    waiting.memory.probes.set('c1', { startup: 'success' })
    expect(waiting.settle()).toEqual(['start i/0'])
  })

  test('an init container that fails is repeated, or fails the pod when it must not restart', () => {
    const again = new PodModel(testPod({ initContainers: [container('i')] }))
    again.settle()
    again.end('i', 1)
    expect(again.settle()).toEqual(['start i/1'])
    const never = new PodModel(testPod({ initContainers: [container('i')], restartPolicy: 'Never' }))
    never.settle()
    never.end('i', 1)
    expect(never.settle()).toEqual(['stop s0', 'release'])
    expect(never.pod.status!.phase).toBe('Failed')
  })
})

describe('a container that ends', () => {
  const rows: [policy: string, exitCode: number, actions: string[], phase: string][] = [
    ['Always', 0, ['start a/1'], 'Running'],
    ['Always', 1, ['start a/1'], 'Running'],
    ['OnFailure', 1, ['start a/1'], 'Running'],
    ['OnFailure', 0, ['stop s0', 'release'], 'Succeeded'],
    ['Never', 0, ['stop s0', 'release'], 'Succeeded'],
    ['Never', 9, ['stop s0', 'release'], 'Failed'],
  ]
  test.each(rows)('%s, exit code %d', (restartPolicy, exitCode, actions, phase) => {
    const model = new PodModel(testPod({ restartPolicy }))
    model.settle()
    model.end('a', exitCode)
    expect(model.settle()).toEqual(actions)
    expect(model.pod.status!.phase).toBe(phase)
  })

  test('does not run again after a repair has removed it, if its policy is Never', () => {
    const model = new PodModel(testPod({ restartPolicy: 'Never', containers: [container('a'), container('b')] }))
    model.settle()
    model.end('a', 0)
    model.settle()
    model.runtime.containers = model.runtime.containers.filter(({ name }) => name !== 'a')
    expect(model.settle()).toEqual([])
    model.end('b', 0)
    expect(model.settle()).toEqual(['stop s0', 'release'])
    expect(model.pod.status!.phase).toBe('Succeeded')
  })

  test('is restarted at once, then after 10 s, 20 s, 40 s, at most 5 minutes', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    const delays: number[] = []
    for (let i = 0; i < 8; i++) {
      model.nowMs += 1000
      model.end('a', 1)
      model.settle()
      const wakeAtMs = model.wakeAtMs()
      delays.push(wakeAtMs === undefined ? 0 : (wakeAtMs - model.nowMs) / 1000)
      if (wakeAtMs === undefined) continue
      expect(model.containerStatus('a')!.state!.waiting!.reason).toBe('CrashLoopBackOff')
      model.nowMs = wakeAtMs
      model.settle()
    }
    expect(delays).toEqual([0, 10, 20, 40, 80, 160, 300, 300])
  })

  test('keeps its pause when the worker is restarted', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    for (let i = 0; i < 3; i++) {
      model.end('a', 1)
      model.settle()
      model.nowMs = model.wakeAtMs() ?? model.nowMs
      model.settle()
    }
    model.end('a', 1)
    model.restartWorker()
    expect(model.settle()).toEqual(['volumes'])
    expect(model.wakeAtMs()! - model.nowMs).toBe(40_000)
  })

  test('begins anew after it ran for 10 minutes', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    model.end('a', 1)
    model.settle()
    model.nowMs += 11 * 60_000
    model.end('a', 1)
    expect(model.settle()).toEqual(['start a/2', 'remove a/0'])
  })

  test('leaves its last instance for the previous log, and no more', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    for (let i = 0; i < 3; i++) {
      model.end('a', 1)
      model.settle()
      model.nowMs = model.wakeAtMs() ?? model.nowMs
      model.settle()
    }
    expect(model.runtime.containers.map(({ attempt }) => attempt)).toEqual([2, 3])
  })
})

describe('the rules of a container', () => {
  const rule = (action: string, ...values: number[]) => ({ action, exitCodes: { operator: 'In', values } })
  const ruled = (name: string, restartPolicy: string, ...rules: unknown[]) =>
    container(name, { restartPolicy, restartPolicyRules: rules })

  test('restart it in a pod that does not restart, at once and without an end of the pod between', () => {
    const model = new PodModel(
      testPod({ restartPolicy: 'Never', containers: [ruled('a', 'Never', rule('Restart', 42))] }),
    )
    model.settle()
    model.end('a', 42)
    model.step(0)
    expect(model.pod.status!.phase).toBe('Running')
    expect(model.settle()).toEqual(['start a/1'])
    model.end('a', 1)
    expect(model.settle()).toEqual(['stop s0', 'release'])
    expect(model.pod.status!.phase).toBe('Failed')
  })

  test('of an init container too', () => {
    const initContainers = [ruled('i', 'Never', rule('Restart', 42))]
    const model = new PodModel(testPod({ restartPolicy: 'Never', initContainers }))
    model.settle()
    model.end('i', 42)
    expect(model.settle()).toEqual(['start i/1'])
    expect(model.pod.status!.phase).toBe('Pending')
  })

  test('begin all anew: what runs is ended, and init containers run again', () => {
    const model = new PodModel(
      testPod({
        restartPolicy: 'Never',
        initContainers: [container('i')],
        containers: [ruled('a', 'Never', rule('RestartAllContainers', 7)), container('b')],
      }),
    )
    model.settle()
    model.end('i', 0)
    model.settle()
    const begun = () => model.settle().filter((action) => !action.startsWith('remove'))
    for (let round = 1; round < 4; round++) {
      model.nowMs += 1_000_000
      model.end('a', 7)
      // As if it was still being made then.
      latest(model.runtime.containers, 'b')!.createdAtMs = model.nowMs + 1
      expect(begun()).toEqual(['kill b 0', `start i/${round}`])
      expect(model.pod.status!.phase).toBe('Running')
      model.nowMs += 1000
      model.end('i', 0)
      expect(begun()).toEqual([`start a/${round}`, `start b/${round}`])
    }
    model.nowMs += 1000
    model.end('a', 0)
    model.end('b', 0)
    model.settle()
    expect(model.pod.status!.phase).toBe('Succeeded')
  })
})

test('the status tells which generation of the pod it is about', () => {
  const model = new PodModel(testPod({}))
  for (const generation of [1, 2]) {
    model.pod.metadata!.generation = generation
    model.settle()
    const { observedGeneration, conditions } = model.pod.status!
    expect([observedGeneration, ...new Set(conditions!.map((condition) => condition.observedGeneration))]).toEqual([
      generation,
      generation,
    ])
  }
})

test('a pod is initialized once its last init container is done, not while it runs', () => {
  const model = new PodModel(testPod({ initContainers: [container('i1'), container('i2')] }))
  const condition = () => model.pod.status!.conditions!.find(({ type }) => type === 'Initialized')
  model.settle()
  const waiting = { waiting: { reason: 'PodInitializing' } }
  expect(['i2', 'a'].map((name) => model.containerStatus(name)?.state)).toEqual([waiting, waiting])
  model.end('i1', 0)
  model.settle()
  expect(condition()).toMatchObject({ status: 'False', message: 'containers with incomplete status: [i2]' })
  expect(model.containerStatus('i2')).toMatchObject({ started: true, ready: false })
  model.end('i2', 0)
  model.settle()
  expect(condition()).toMatchObject({ status: 'True' })
})

describe('a pod ends', () => {
  test('deleted: grace from its deletion, final status before traces go', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    model.nowMs += 5000
    const deletionTimestamp = new Date(model.nowMs + 30_000).toISOString()
    Object.assign(model.pod.metadata!, { deletionTimestamp, deletionGracePeriodSeconds: 30 })
    model.nowMs += 4000
    expect(model.settle()).toEqual(['kill a 26', 'stop s0', 'remove a/0', 'remove s0', 'release', 'forget'])
    expect(model.containerStatus('a')!.state!.terminated).toMatchObject({ exitCode: 143 })
    expect(model.pod.status!.phase).toBe('Failed')
  })

  test('a shorter grace is asked for again, the same one is not', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    const metadata = model.pod.metadata!
    metadata.deletionTimestamp = new Date(model.nowMs + 30_000).toISOString()
    metadata.deletionGracePeriodSeconds = 30
    const { id } = model.runtime.containers[0]!
    model.memory.kills.set(id, { deadlineMs: model.nowMs + 30_000 })
    expect(model.settle()).toEqual([])
    metadata.deletionTimestamp = new Date(model.nowMs + 2000).toISOString()
    metadata.deletionGracePeriodSeconds = 2
    expect(model.settle()[0]).toBe('kill a 2')
  })

  test('sidecars end last, in reverse order', () => {
    const model = new PodModel(testPod({ initContainers: [sidecar('s1'), sidecar('s2')] }))
    model.settle()
    model.gone = true
    expect(model.settle().slice(0, 3)).toEqual(['kill a 1', 'kill s2 1', 'kill s1 1'])
  })

  test('a job with a sidecar completes', () => {
    const model = new PodModel(testPod({ initContainers: [sidecar('s')], restartPolicy: 'Never' }))
    model.settle()
    model.end('a', 0)
    expect(model.settle()).toEqual(['kill s 30', 'stop s0', 'release'])
    expect(model.pod.status!.phase).toBe('Succeeded')
  })

  test('activeDeadlineSeconds', () => {
    const model = new PodModel(testPod({ activeDeadlineSeconds: 60 }))
    model.settle()
    expect(model.wakeAtMs()).toBe(startMs + 60_000)
    model.nowMs += 60_000
    expect(model.settle()).toEqual(['kill a 30', 'stop s0', 'release'])
    expect(model.pod.status).toMatchObject({ phase: 'Failed', reason: 'DeadlineExceeded' })
  })
})

test('a sidecar whose pod has used its grace up is told to stop once', () => {
  const model = new PodModel(testPod({ initContainers: [sidecar('s')] }))
  model.settle()
  Object.assign(model.pod.metadata!, { deletionTimestamp: new Date(startMs).toISOString() })
  model.end('a', 137)
  model.nowMs += 5000
  expect(planPod(model).actions).toMatchObject([{ name: 's', graceSeconds: 1 }])
  model.memory.kills.set('c1', { deadlineMs: model.nowMs })
  expect(planPod(model).actions).toEqual([])
})

describe('another image', () => {
  test.each(['Always', 'Never'])('replaces the running container alone, with the restartPolicy %s', (restartPolicy) => {
    const model = new PodModel(testPod({ restartPolicy, containers: [container('a'), container('b')] }))
    model.settle()
    model.pod.spec!.containers[0]!.image = 'j'
    expect(model.settle()).toEqual(['kill a 30', 'start a/1'])
    expect(model.pod.status!.phase).toBe('Running')
  })

  test('replaces a sidecar, and lets an init container finish', () => {
    const model = new PodModel(testPod({ initContainers: [sidecar('s'), container('i')] }))
    model.settle()
    for (const init of model.pod.spec!.initContainers!) init.image = 'j'
    expect(model.settle()).toEqual(['kill s 30', 'start s/1'])
  })

  test('waits neither for the back-off of crashes nor for that of pulls', () => {
    const model = new PodModel(testPod({}))
    for (const _ of [0, 1]) {
      model.settle()
      model.end('a', 1)
    }
    const failed = { waiting: { reason: 'ErrImagePull' }, retryAtMs: startMs + 300_000, delayMs: 300_000 }
    model.memory.images.set('a', { state: 'failed', image: 'i', ...failed })
    expect(model.settle()).toEqual([])
    model.pod.spec!.containers[0]!.image = 'j'
    expect(model.settle()).toContain('start a/2')
  })

  test('a container that does not say what it was made of runs on, until its image is changed', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    model.runtime.containers[0]!.askedImage = undefined
    expect(model.settle()).toEqual([])
    model.pod.spec!.containers[0]!.image = 'j'
    expect(model.settle()).toEqual(['kill a 30', 'start a/1'])
  })
})

describe('what goes wrong', () => {
  test('a dead sandbox is replaced, and its containers with it', () => {
    const model = new PodModel(testPod({ initContainers: [container('i')] }))
    model.settle()
    model.end('i', 0)
    model.settle()
    model.runtime.sandboxes[0]!.ready = false
    expect(model.settle()).toEqual(['kill a 30', 'stop s0', 'sandbox 1', 'start i/1'])
    model.end('i', 0)
    expect(model.settle()).toEqual(['start a/1'])
  })

  test('a container made but not started is made again under the same number', () => {
    const model = new PodModel(testPod({}))
    model.settle()
    model.runtime.containers[0]!.state = 'created'
    model.restartWorker()
    expect(model.settle()).toEqual(['volumes', 'remove a/0', 'start a/0'])
  })

  /** The container as containerd records it after a failed start. */
  function afterFailedStart(restartPolicy: 'Always' | 'Never', step: 'create' | 'start'): PodModel {
    const model = new PodModel(testPod({ restartPolicy }))
    while (model.runtime.containers.length === 0) model.step()
    const message = `failed to ${step} containerd task: context canceled`
    Object.assign(model.runtime.containers[0]!, { state: 'exited', exitCode: 128, reason: 'StartError', message })
    return model
  }

  test.each([
    ['Always', 'start'],
    ['Never', 'create'],
  ] as const)("a start that the agent's death interrupts is no restart (%s, %s)", (policy, step) => {
    const model = afterFailedStart(policy, step)
    model.restartWorker()
    expect(model.settle()).toEqual(['volumes', 'remove a/0', 'start a/0'])
    expect(model.containerStatus('a')).toMatchObject({ restartCount: 0, state: { running: {} } })
    expect(model.containerStatus('a')!.lastState).toEqual({})
  })

  test('a program that may have begun before the interruption, and must not run twice, is a disruption', () => {
    const model = afterFailedStart('Never', 'start')
    model.restartWorker()
    expect(model.settle()).toEqual(['stop s0', 'release'])
    expect(model.pod.status!.conditions).toContainEqual(expect.objectContaining({ type: 'DisruptionTarget' }))
  })

  test('a start that an agent has seen fail counts, also for the next agent', () => {
    const model = afterFailedStart('Always', 'start')
    model.memory.failures.set('a', { waiting: { reason: 'RunContainerError' }, retryAtMs: startMs + 1, delayMs: 1 })
    expect(model.settle()).toEqual([])
    model.restartWorker()
    expect(model.settle()).toEqual(['volumes', 'start a/1'])
  })

  test.each(['liveness', 'startup'] as const)('a failed %s probe ends the container, which is restarted', (kind) => {
    const model = new PodModel(testPod({ containers: [container('a', { startupProbe: {} })] }))
    model.settle()
    model.memory.probes.set('c1', { startup: 'success', [kind]: 'failure', terminationGracePeriodSeconds: 3 })
    expect(model.settle()).toEqual(['kill a 3', 'start a/1'])
  })

  test('readiness alone changes the status, nothing else', () => {
    const model = new PodModel(testPod({ containers: [container('a', { readinessProbe: {} })] }))
    model.settle()
    model.memory.probes.set('c1', { readiness: 'failure' })
    expect(model.settle()).toEqual([])
    const ready = model.pod.status!.conditions!.find(({ type }) => type === 'Ready')
    expect(ready).toMatchObject({
      status: 'False',
      reason: 'ContainersNotReady',
      message: 'containers with unready status: [a]',
    })
  })
})

/** The worker ends between any two actions; whatever it was doing, the pod comes to the same end. */
test.each(Array.from({ length: 200 }, (_, seed) => seed))('a worker that ends anywhere, seed %d', (seed) => {
  const seeded = new Random(seed)
  const random = (limit: number) => seeded.below(limit)
  const model = new PodModel(
    testPod({
      initContainers: [sidecar('s'), container('i')],
      containers: [container('a'), container('b')],
      restartPolicy: ['Always', 'OnFailure'][random(2)]!,
    }),
  )
  for (let round = 0; round < 60; round++) {
    model.step(random(3))
    if (random(3) === 0) model.restartWorker()
    const running = model.runtime.containers.filter((c) => c.state === 'running')
    const victim = running[random(running.length)]
    if (victim && (victim.name === 'i' || random(4) === 0)) model.end(victim.name, victim.name === 'i' ? random(2) : 1)
    if (random(20) === 0 && model.runtime.sandboxes[0]) model.runtime.sandboxes[0].ready = false
    model.nowMs += random(30_000)
  }
  for (let i = 0; i < 20; i++) {
    model.nowMs += 400_000
    model.settle()
    if (model.runtime.containers.some((c) => c.name === 'i' && c.state === 'running')) model.end('i', 0)
  }
  const running = model.runtime.containers.filter((c) => c.state === 'running').map(({ name }) => name)
  expect(running.sort()).toEqual(['a', 'b', 's'])
  model.pod.metadata!.deletionTimestamp = new Date(model.nowMs).toISOString()
  model.pod.metadata!.deletionGracePeriodSeconds = 0
  while (!model.forgotten) {
    model.step(1 + random(2))
    if (random(2) === 0) model.restartWorker()
  }
  expect(model.runtime).toEqual({ sandboxes: [], containers: [] })
})

test('an evicted pod ends with little grace, says why, and is not started again', () => {
  const model = new PodModel(testPod({}))
  model.settle()
  model.memory.podFailure = { reason: 'Evicted', message: 'too much' }
  expect(model.settle()).toEqual(['kill a 1', 'stop s0', 'release'])
  expect(model.pod.status).toMatchObject({ phase: 'Failed', reason: 'Evicted', message: 'too much' })
})
