import { afterAll, afterEach, beforeEach, expect, test } from 'bun:test'
import { silentLogger as log } from '../../../mesh/logger/logger.ts'
import { until } from '../../../test/lab/until.ts'
import { defineFeature, type Started } from '../feature.ts'
import { gauge } from '../metrics.ts'
import { componentFailed } from '../warnings.ts'
import { FeatureList } from './feature-list.ts'
import { startTimes } from './optional-features.ts'
import { RunningFeatures } from './running-features.ts'

const defaults = { ...startTimes }
let running: RunningFeatures
beforeEach(() => {
  Object.assign(startTimes, defaults, { turnMs: 20, retry: { firstMs: 5, maxMs: 20 } })
  running = new RunningFeatures({ role: 'peer', signal: new AbortController().signal, log })
})
afterEach(() => running.stop())
afterAll(() => Object.assign(startTimes, defaults))

const empty = FeatureList.of<{ signal: AbortSignal }>()
const feature = <Needs, Gives>(name: string, start: (node: Needs) => Promise<Started<Gives>>) =>
  defineFeature({ name, load: async () => ({ start }), edge: 'same' })
const lines = async () => (await running.status()).warnings!.map(({ line }) => line)
const broken = (): never => {
  throw new Error('broken')
}

test('a failed feature is named and retried, and holds up only the features that need it', async () => {
  const events: string[] = []
  let isBroken = true
  const noted = (name: string) =>
    feature(name, async () => {
      if (name === 'network' && isBroken) broken()
      events.push(name)
      return { stop: async () => void (name === 'pods' ? broken() : events.push(`stop ${name}`)) }
    })
  const network = { ...noted('network'), readiness: 'network' as const }
  await running.start(empty.optional(network).optional(noted('pods'), network).essential(noted('api')), {})
  expect(events).toEqual(['api'])
  expect(await lines()).toEqual(['the feature network is not running: broken (also affected: pods)'])
  expect(await running.status()).toMatchObject({
    ready: false,
    parts: [{ state: 'failed' }],
    failures: [{ check: 'feature-failed' }],
  })
  isBroken = false
  await until('ready', async () => (await running.status()).ready)
  expect(await lines()).toEqual([])
  await running.stop()
  expect(events).toEqual(['api', 'network', 'pods', 'stop api', 'stop network'])
})

test('an essential feature fails closed', async () => {
  let hasStarted = false
  const api = feature('api', async () => {
    hasStarted = true
    return {}
  })
  await expect(running.start(empty.essential(feature('audit', broken)).essential(api), {})).rejects.toThrow('broken')
  expect(hasStarted).toBe(false)
})

test('a node is not ready while a feature hangs, so that an upgrade waits for it', async () => {
  const hanging = Promise.withResolvers<Started>()
  const api = { ...feature('api', async () => ({})), readiness: 'api' as const }
  const started = running.start(empty.optional(feature('slow', () => hanging.promise)).essential(api), {})
  await until('the API runs', async () => (await running.status()).parts[0]?.state === 'ready')
  expect(await running.status()).toMatchObject({ ready: false, warnings: [{ subject: 'slow' }] })
  hanging.resolve({})
  await started
  expect((await running.status()).ready).toBe(true)
})

test('a start that hangs is reported, cancelled, stopped and repeated', async () => {
  Object.assign(startTimes, { overdueMs: 30, cancelMs: 40 })
  const hanging = Promise.withResolvers<void>()
  const signals: AbortSignal[] = []
  let stops = 0
  const slow = feature('slow', async ({ signal }: { signal: AbortSignal }) => {
    signals.push(signal)
    await hanging.promise
    return { stop: async () => void stops++ }
  })
  void running.start(empty.optional(slow), {})
  await until('it is cancelled', () => signals[0]?.aborted === true)
  expect([signals.length, await lines()]).toEqual([1, [expect.stringContaining('has not started within')]])
  hanging.resolve()
  await until('it runs', () => running.inactive.length === 0)
  expect([signals.length, stops]).toEqual([2, 1])
})

test('a source of status, warnings or metrics that fails costs only itself', async () => {
  let warnings = () => [componentFailed('disk', 'full')]
  const bad = feature('bad', async () => ({
    status: () => new Promise<never>(() => {}),
    metrics: broken,
    warnings: () => warnings(),
  }))
  const good = feature('good', async () => ({ status: () => ({ node: 'n1' }), metrics: () => [gauge('up', '', 1)] }))
  await running.start(empty.optional(bad).optional(good), {})
  expect(running.metrics()[0]?.name).toBe('up')
  warnings = broken
  const status = await running.status()
  expect(status.node).toBe('n1')
  expect(status.warnings!.map(({ subject }) => subject).sort()).toEqual([
    'bad/metrics',
    'bad/status',
    'bad/warnings',
    'disk',
  ])
  warnings = () => []
  expect(await lines()).toHaveLength(2)
})

test('a feature can use only what its role and the features that it names provide', () => {
  const keys = feature('keys', async () => ({ gives: { key: 1 } }))
  const user = feature('user', async (_: { key: number }) => ({}))
  empty.optional(keys).optional(user, keys)
  // @ts-expect-error: it does not name `keys`
  empty.optional(keys).optional(user)
  // @ts-expect-error: `keys` may be down
  empty.optional(keys).essential(user)
  // @ts-expect-error: an edge node has no key
  empty.essential({ ...keys, edge: { note: 'None.' } }).optional(user)
  expect(() => empty.optional(user, keys)).toThrow('keys must be listed before user')
})
