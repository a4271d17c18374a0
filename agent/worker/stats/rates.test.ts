import { expect, test } from 'bun:test'
import { type ContainerSample, type NodeSample, usageBetween } from './rates.ts'

const second = 1000
const look = (atMs: number, pods: Record<string, ContainerSample[]>, nodeSeconds?: number): NodeSample => ({
  atMs,
  nowMs: 1_000_000 + atMs,
  ...(nodeSeconds !== undefined && { node: { atMs, cpuNanos: nodeSeconds * 1e9, memoryBytes: 7 } }),
  pods: new Map(Object.entries(pods)),
})
/** `cpu` in milliseconds of processor time. */
const container = (id: string, atMs: number, cpu: number, more: Partial<ContainerSample> = {}): ContainerSample => ({
  id,
  name: id.replace(/\d/, ''),
  atMs,
  ageMs: 3600 * second,
  cpuNanos: cpu * 1e6,
  memoryBytes: 4096,
  ...more,
})

test('rates are what was used between two looks, by the time between them', () => {
  const before = look(0, { a: [container('main1', 20, 1000)] }, 50)
  const last = look(10_000, { a: [container('main1', 10_020, 3500)] }, 65)
  expect(usageBetween(before, last)).toEqual({
    node: { nanoCores: 1.5e9, memoryBytes: 7, windowMs: 10_000, endMs: 1_010_000 },
    pods: [
      {
        uid: 'a',
        endMs: 1_010_020,
        windowMs: 10_000,
        containers: [{ name: 'main', nanoCores: 0.25e9, memoryBytes: 4096 }],
      },
    ],
  })
})

test('of a container that began since, the rate is from its start, once it has run for a while', () => {
  const before = look(0, { a: [container('main1', 0, 9000)] })
  const since = (ageMs: number) =>
    usageBetween(before, look(10_000, { a: [container('main2', 10_000, 600, { ageMs })] })).pods
  expect(since(6000)).toMatchObject([{ windowMs: 6000, containers: [{ nanoCores: 0.1e9 }] }])
  expect(since(1000)).toEqual([])
  // The machine's clock was set: it cannot have begun before the last look, nor after this one.
  expect(since(11_000)).toEqual([])
  expect(since(-5000)).toEqual([])
})

test('nothing is told of a counter that began anew, and nothing of half a pod', () => {
  const before = look(0, { a: [container('main1', 0, 5000)], b: [container('web1', 0, 0)] }, 100)
  const last = look(
    10_000,
    {
      a: [container('main1', 10_000, 4000)],
      b: [container('web1', 10_000, 100), container('side1', 10_000, 100, { ageMs: 500 })],
      c: [],
    },
    99,
  )
  expect(usageBetween(before, last)).toEqual({ pods: [] })
})
