import { afterAll, afterEach, beforeEach, expect, mock, test } from 'bun:test'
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

test('calls to a source that is slow do not pile up', async () => {
  const status = mock(async () => ({}))
  await running.start(empty.optional(feature('slow', async () => ({ status }))), {})
  await Promise.all([running.status(), running.status()])
  expect(status).toHaveBeenCalledTimes(1)
})

test("another feature's retries start no feature that is starting or held back", async () => {
  const hanging = Promise.withResolvers<Started>()
  const [slow, held, failing] = [mock(() => hanging.promise), mock(async () => ({})), mock(broken)]
  const list = empty
    .optional(feature('slow', slow))
    .optional(feature('held', held))
    .optional(feature('failing', failing))
  void running.start(list, {}, ({ name }) =>
    name === 'held' ? { reason: 'held back', durationMs: 600_000 } : undefined,
  )
  await until('it is retried', () => failing.mock.calls.length > 2)
  hanging.resolve({})
  expect([slow.mock.calls.length, held.mock.calls.length]).toEqual([1, 0])
  await running.stop()
  failing.mockClear()
  await Bun.sleep(3 * startTimes.retry.maxMs)
  expect(failing).not.toHaveBeenCalled()
})

test('a failed attempt is aborted and waits for its back-off, and a running feature has no deadline', async () => {
  Object.assign(startTimes, { overdueMs: 10, cancelMs: 10, retry: { firstMs: 600_000, maxMs: 600_000 } })
  const signals: AbortSignal[] = []
  const noted = (name: string, start: () => Started) =>
    feature(name, async ({ signal }: { signal: AbortSignal }) => {
      signals.push(signal)
      return start()
    })
  await running.start(empty.optional(noted('bad', broken)).optional(noted('good', () => ({}))), {})
  await Bun.sleep(5 * startTimes.cancelMs)
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false])
})

test('a warning names the first cause of a chain', async () => {
  const [network, pods] = [feature('network', broken), feature('pods', broken)]
  await running.start(empty.optional(network).optional(pods, network).optional(feature('volumes', broken), pods), {})
  expect(await lines()).toEqual(['the feature network is not running: broken (also affected: pods, volumes)'])
})

test('an edge node starts what each manifest declares for it', async () => {
  running = new RunningFeatures({ role: 'edge', signal: new AbortController().signal, log })
  const start = mock(async () => ({}))
  const list = empty
    .essential({ ...feature('absent', broken), edge: { note: 'None.' } })
    .essential({ ...feature('other', broken), edge: { note: 'Other.', load: async () => ({ start }) } })
  await running.start(list, {})
  expect(start).toHaveBeenCalledTimes(1)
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
