import { expect, test } from 'bun:test'
import type { PodSpec } from '../../../api/schema/generated/types/core-v1.ts'
import { CreationQueue } from './context/creation-queue.ts'
import { startWarnings } from './start-failure.ts'

test('only the lasting sandbox failure of an ordinary pod is a fault of the node', () => {
  const countOf = (delayMs: number, spec: Partial<PodSpec> = {}) => {
    const memory = { sandboxFailure: { message: 'no address is free', delayMs, isOfRuntime: true } }
    return startWarnings({}, [{ pod: { spec: { containers: [], ...spec } }, memory }]).length
  }
  expect([countOf(16_000), countOf(32_000), countOf(32_000, { runtimeClassName: 'absent' })]).toEqual([0, 1, 0])
  const withLimit = (memory: string) =>
    countOf(32_000, { containers: [{ name: 'c', resources: { limits: { memory } } }] })
  expect(['128m', '128', '128Mi'].map(withLimit)).toEqual([0, 0, 1])
})

test('a restart of the runtime is not a fault', () => {
  const countAt = (seenMs: number) =>
    startWarnings({ runtimeFailure: { message: 'down', sinceMs: 0, seenMs } }, []).length
  expect([countAt(10_000), countAt(30_000)]).toEqual([0, 1])
})

test('a hung runtime is a fault before the second check of the Node status has ended', () => {
  const runtimeFailure = { message: 'down', sinceMs: 0, seenMs: 10_000 }
  expect([19_000, 20_000].map((silentMs) => startWarnings({ runtimeFailure }, [], silentMs).length)).toEqual([0, 1])
})

test('containers are created first, then higher priorities, then replicated volumes, then any PVC, and otherwise the earliest', async () => {
  const queue = new CreationQueue(1)
  const order: string[] = []
  const run = (name: string, step: 'sandbox' | 'container', spec: Partial<PodSpec> = {}, isReplicated = false) =>
    queue.run(
      { spec: { containers: [], ...spec } },
      new Map([['data', { path: '/data', readOnly: false, isReplicated }]]),
      step,
      async () => {
        order.push(name)
        if (name === 'fails') throw new Error('failed')
      },
    )
  await Promise.allSettled([
    run('fails', 'sandbox'),
    run('low', 'sandbox', { priority: -1 }),
    run('first', 'sandbox'),
    run('second', 'sandbox'),
    run('database', 'sandbox', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
    run('protected', 'sandbox', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }, true),
    run('high', 'sandbox', { priority: 1000 }),
    run('begun', 'container'),
  ])
  await run('later', 'sandbox')
  expect(order).toEqual(['fails', 'begun', 'high', 'protected', 'database', 'first', 'second', 'low', 'later'])
})
