import { expect, test } from 'bun:test'
import type { PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import {
  defaultHardThresholds,
  type EvictionSignal,
  type PressureCondition,
  parseThreshold,
} from '../model/eviction-thresholds.ts'
import { pressureRejection } from '../pod/admission/node-pressure.ts'
import type { WorkerContext } from '../pod/context/worker-context.ts'
import type { PodWorkers } from '../pod/pod-workers.ts'
import { PodModel, testPod } from '../pod/test/model.ts'
import { EvictionManager } from './eviction-manager.ts'
import { memoryIn } from './observe.ts'
import { emptyThresholdHistory, evaluatePressure, type Observation } from './pressure.ts'
import { evictionMessage, type PodResourceUsage, rankForEviction, worthEvicting } from './rank.ts'

const mebi = 1024 * 1024
const hard = defaultHardThresholds.map((text) => parseThreshold(text))
const seen = (signal: EvictionSignal, available: number, capacity: number) =>
  new Map<EvictionSignal, Observation>([[signal, { available, capacity }]])

test.each<[string, EvictionSignal, number, number, string | undefined]>([
  ['enough memory', 'memory.available', 101 * mebi, 1000 * mebi, undefined],
  ['too little memory', 'memory.available', 99 * mebi, 1000 * mebi, 'MemoryPressure'],
  ['a twentieth of the disk', 'nodefs.available', 5, 100, undefined],
  ['less than that', 'nodefs.available', 4, 100, 'DiskPressure'],
  ['few inodes', 'imagefs.inodesFree', 4, 100, 'DiskPressure'],
  ['no pids, which nobody asked to watch', 'pid.available', 0, 100, undefined],
  ['a disk of no size', 'nodefs.available', 0, 0, undefined],
  ['more available than there is', 'memory.available', -1, 1000, undefined],
  ['no number', 'memory.available', Number.NaN, 1000, undefined],
])('%s', (_, signal, available, capacity, condition) => {
  const { conditions, starved } = evaluatePressure(hard, seen(signal, available, capacity), emptyThresholdHistory, 0)
  expect(conditions).toEqual(condition === undefined ? [] : [condition as PressureCondition])
  expect(starved?.threshold.signal).toBe(condition === undefined ? undefined : signal)
})

/** A container that holds the whole disk. */
const container = { id: 'c', name: 'main', logPath: import.meta.path }
const attributes = { id: 'c', labels: { 'io.kubernetes.container.name': 'main' } }
const stats = [{ attributes, writableLayer: { usedBytes: { value: 100n } } }]

test('what ZFS keeps to give back is no memory in use', () => {
  const meminfo = 'MemTotal:        8000000 kB\nMemFree:           50000 kB\nMemAvailable:      60000 kB\n'
  const cache = (size: number) =>
    `13 1 0x01 147 39984 1 2\nname  type data\nc_min                           4    ${250 * mebi}\nsize                            4    ${size * mebi}\n`
  const available = (zfs: string) => memoryIn(meminfo, zfs).available
  expect(memoryIn(meminfo, '')).toEqual({ available: 60_000 * 1024, capacity: 8_000_000 * 1024 })
  expect(available(cache(3250)) - available('')).toBe(3000 * mebi)
  expect(available(cache(200))).toBe(available(''))
})

test('a pod is ended though on a full disk nothing can be removed, and an ended one waits for a majority', async () => {
  const ended: string[] = []
  const pod = testPod({})
  const podWorker = {
    pod,
    uid: pod.metadata!.uid!,
    runtime: { containers: [container] },
    claim: {},
    isEvicted: false,
    reclaim: () => new Promise(() => {}),
    evict: (message: string) => ended.push(message),
  }
  const runtime = { listContainerStats: async () => ({ stats }) }
  const parts = {
    clock: systemClock,
    log: silentLogger,
    nodeName: 'n',
    pressure: {},
    events: { record() {} },
    connection: { runtime },
  }
  const pressure = new EvictionManager({
    parts: parts as unknown as WorkerContext,
    podWorkers: { all: () => [podWorker], get: () => podWorker } as unknown as PodWorkers,
    dataDirectory: '/none',
    thresholds: hard,
    images: { collect: () => Promise.reject(new Error('no space left on device')) },
    look: async () => ({ observations: seen('nodefs.available', 0, 100), hasImageFs: false }),
  })
  await pressure.check()
  expect(ended).toHaveLength(1)
})

test('no other pod is ended while the files of an evicted one or unused images are being deleted', async () => {
  let isPurging = false
  const ended: string[] = []
  const pod = testPod({})
  const runtime = { containers: [container] }
  const running = { pod, runtime, claim: {}, async reclaim() {}, evict: (message: string) => ended.push(message) }
  const memory = { isReclaimed: false }
  const reclaim = async () => Object.assign(memory, { isReclaimed: true })
  const evicted = { pod: { status: { phase: 'Failed', reason: 'Evicted' } }, runtime, memory, reclaim }
  const parts = {
    clock: systemClock,
    log: silentLogger,
    nodeName: 'n',
    pressure: {},
    events: { record() {} },
    connection: { runtime: { listContainerStats: async () => ({ stats }) } },
  }
  const pressure = new EvictionManager({
    parts: parts as unknown as WorkerContext,
    podWorkers: { all: () => [running, evicted], get: () => running } as unknown as PodWorkers,
    dataDirectory: '/none',
    thresholds: hard,
    images: { async collect() {} },
    diskSpace: { maintain: async () => isPurging },
    look: async () => ({ observations: seen('nodefs.available', 0, 100), hasImageFs: false }),
  })
  await pressure.check()
  isPurging = true
  await pressure.check()
  expect(ended).toEqual([])
  isPurging = false
  await pressure.check()
  expect(ended).toHaveLength(1)
})

test('a soft threshold is borne for its time, and a break begins it anew; the condition lasts five minutes more', () => {
  const soft = [parseThreshold('memory.available<500Mi=90s', true)]
  const [low, high] = [400, 600].map((size) => seen('memory.available', size * mebi, 1000 * mebi))
  let watched = emptyThresholdHistory
  const at = (seconds: number, observations = low!) => {
    const judged = evaluatePressure(soft, observations, watched, seconds * 1000)
    watched = judged.watched
    return [judged.conditions.length, judged.starved !== undefined]
  }
  expect(at(0)).toEqual([1, false])
  expect(at(80)).toEqual([1, false])
  expect(at(85, high)).toEqual([1, false])
  expect(at(100)).toEqual([1, false])
  expect(at(190)).toEqual([1, true])
  expect(at(480, high)).toEqual([1, false])
  expect(at(491, high)).toEqual([0, false])
})

test('disk pressure ends after a minute only while twice the threshold is free', () => {
  const thresholds = [parseThreshold('nodefs.available<10%', false)]
  let watched = emptyThresholdHistory
  const at = (seconds: number, free: number) => {
    const judged = evaluatePressure(thresholds, seen('nodefs.available', free, 100), watched, seconds * 1000)
    watched = judged.watched
    return judged.conditions.length
  }
  expect([at(0, 5), at(50, 80), at(70, 19), at(80, 20), at(90, 11)]).toEqual([1, 1, 1, 0, 0])
})

test('memory comes before disks', () => {
  const both = new Map([...seen('nodefs.available', 1, 100), ...seen('memory.available', 1, mebi)])
  expect(evaluatePressure(hard.toReversed(), both, emptyThresholdHistory, 0).starved?.threshold.signal).toBe(
    'memory.available',
  )
})

const use = (name: string, total: number, asked: string, rest: Partial<PodSpec> = {}): PodResourceUsage => {
  const resources = { requests: { memory: asked } }
  const pod = testPod({ containers: [{ name: 'a', image: 'i', resources }], ...rest }, { metadata: { name } })
  return { pod, total: total * mebi, containers: new Map([['a', total * mebi]]) }
}

test('above what was asked for, then priority, then how far above; what the node needs stays', () => {
  const uses = [
    use('within', 90, '100Mi'),
    use('above', 110, '100Mi'),
    use('far-above', 300, '100Mi'),
    use('above-and-important', 900, '100Mi', { priority: 10 }),
    use('critical', 900, '100Mi', { priority: 2_000_001_000 }),
  ]
  const order = rankForEviction(uses, 'memory').map(({ pod }) => pod.metadata!.name!)
  expect(order).toEqual(['far-above', 'above', 'above-and-important', 'within'])
  expect(evictionMessage('memory', uses[1]!, 100 * mebi, 50 * mebi)).toBe(
    'The node was low on resource: memory. Threshold quantity: 102400Ki, available: 51200Ki. ' +
      'Container a was using 112640Ki, request is 100Mi, has larger consumption of memory. ',
  )
})

test.each<[string, Partial<PodSpec>, string, PressureCondition[], boolean]>([
  ['no pressure', {}, 'BestEffort', [], true],
  ['little memory, and it asks for none', {}, 'BestEffort', ['MemoryPressure'], false],
  ['little memory, and it says what it needs', {}, 'Burstable', ['MemoryPressure'], true],
  [
    'it bears that',
    { tolerations: [{ key: 'node.kubernetes.io/memory-pressure', operator: 'Exists' }] },
    'BestEffort',
    ['MemoryPressure'],
    true,
  ],
  ['little disk', {}, 'Guaranteed', ['DiskPressure'], false],
  ['little disk, and the node needs it', { priority: 2_000_000_000 }, 'Burstable', ['DiskPressure'], true],
])('a pod that is to begin: %s', (_, spec, qosClass, conditions, isTaken) => {
  const fault = pressureRejection(testPod(spec, { status: { qosClass } }), conditions)
  expect(fault).toBe(isTaken ? undefined : `The node had condition: [${conditions}]. `)
})

test('what an ended pod has left goes when the disk is short; its status stays', () => {
  const model = new PodModel(testPod({ restartPolicy: 'Never' }))
  model.settle()
  model.end('a', 0)
  expect(model.settle()).not.toContain('remove a/0')
  const { status } = structuredClone(model.pod)
  model.memory.isReclaimed = true
  expect(model.settle()).toEqual(['remove a/0', 'remove s0'])
  expect(model.pod.status).toMatchObject({ phase: 'Succeeded', containerStatuses: status!.containerStatuses! })
})

test.each(['memory<1Mi', 'memory.available<x', 'nodefs.available<100%', 'memory.available<1Mi=5s', ''])(
  '%j is no hard threshold',
  (text) => {
    expect(() => parseThreshold(text)).toThrow('such as memory.available<100Mi')
  },
)

test('a pod is evicted for disk space only if that helps, or if it keeps filling the disk', () => {
  const use = (uid: string, total: number) => ({
    pod: { ...testPod({}), metadata: { uid } },
    total,
    containers: new Map(),
  })
  const chosen = (large: number, before: Record<string, number> = {}) =>
    worthEvicting([use('idle', 1), use('large', large)], new Map(Object.entries(before)), {
      least: 1000,
      available: 500,
    }).map(({ pod }) => pod.metadata!.uid)
  expect([chosen(600), chosen(300), chosen(300, { idle: 1, large: 200 })]).toEqual([['large'], [], ['large']])
})

test('no pod is evicted for its few logs when a volume has just passed the threshold, least of all one with a PVC', () => {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  const chosen = (...uses: PodResourceUsage[]) =>
    worthEvicting(uses, new Map(), { least: 5000 * mebi, available: 4990 * mebi }).map(({ pod }) => pod.metadata!.name)
  expect(chosen(use('web', 50, '0'), use('db', 500, '0', { volumes }), use('export', 500, '0'))).toEqual(['export'])
  expect(chosen(use('db', 3000, '0', { volumes }))).toEqual(['db'])
})
