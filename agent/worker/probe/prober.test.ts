import { expect, test } from 'bun:test'
import { Code, ConnectError } from '@connectrpc/connect'
import type { Container } from '../../../api/schema/generated/types/core-v1.ts'
import { until } from '../../../test/lab/until.ts'
import { type ContainerState, newPodWorkerState } from '../model/state.ts'
import type { RuntimeConnection } from '../runtime/connection.ts'
import { Status } from '../runtime/generated/github.com/containerd/containerd/api/types/task/task_pb.ts'
import { execProbe } from './exec-probe.ts'
import { type ProbedPod, Prober } from './prober.ts'

test('a probe that runs once in a month runs once', async () => {
  const asked = { liveness: 0, readiness: 0 }
  const server = Bun.serve({
    port: 0,
    hostname: '127.0.0.1',
    fetch({ url }) {
      asked[url.endsWith('/liveness') ? 'liveness' : 'readiness']++
      return new Response()
    },
  })
  const port = server.port!
  const container: Container = {
    name: 'main',
    livenessProbe: { httpGet: { port, path: '/liveness' }, periodSeconds: 2_592_000, timeoutSeconds: 2_592_000 },
    readinessProbe: { httpGet: { port, path: '/readiness' }, periodSeconds: 1 },
  }
  const pod = { metadata: { name: 'p' }, spec: { containers: [container] } }
  const running = [{ id: 'c', name: 'main', state: 'running', startedAtMs: Date.now() } as ContainerState]
  const quiet = { changed() {}, tell() {} }
  const prober = new Prober({} as RuntimeConnection)
  prober.sync(
    {
      pod,
      memory: newPodWorkerState(),
      podIP: '127.0.0.1',
      running,
      isEnding: () => false,
      ...quiet,
    } satisfies ProbedPod,
    [container],
  )
  await until('the other probe has run twice', () => asked.readiness >= 2)
  expect(asked.liveness).toBe(1)
  prober.stopAll()
  await server.stop(true)
})

test.each(['pause', 'freeze'])('a probe that overlaps a %s does not count', async (cause) => {
  let frozenChecks = 0
  const prober = new Prober({} as RuntimeConnection, () => frozenChecks-- > 0)
  let requests = 0
  await using server = Bun.serve({
    port: 0,
    hostname: '127.0.0.1',
    fetch() {
      if (requests++ > 0) return new Response()
      if (cause === 'pause') prober.pause('uid')()
      else frozenChecks = 1
      return new Response(null, { status: 500 })
    },
  })
  const livenessProbe = { httpGet: { port: server.port! }, periodSeconds: 1, timeoutSeconds: 60, failureThreshold: 1 }
  const containers = [{ name: 'main', livenessProbe }]
  const pod = { metadata: { name: 'p', uid: 'uid' }, spec: { containers } }
  const running = [{ id: 'c', name: 'main', state: 'running', startedAtMs: Date.now() } as ContainerState]
  const memory = newPodWorkerState()
  prober.sync({ pod, memory, podIP: '127.0.0.1', running, isEnding: () => false, changed() {}, tell() {} }, containers)
  await until('the probe has run again or failed', () => requests > 1 || memory.probes.get('c')?.liveness === 'failure')
  prober.stopAll()
  expect(memory.probes.get('c')?.liveness).toBe('success')
})

/** Probes one container on the loopback address, and collects its events. */
function probing(probes: Partial<Container>) {
  const containers = [{ name: 'main', ...probes }]
  const pod = { metadata: { namespace: 'default', name: 'p' }, spec: { containers } }
  const running = [{ id: 'c', name: 'main', state: 'running', startedAtMs: Date.now() } as ContainerState]
  const memory = newPodWorkerState()
  const events: string[] = []
  const tell: ProbedPod['tell'] = (_reason, _container, message) => events.push(message)
  const prober = new Prober({} as RuntimeConnection)
  prober.sync({ pod, memory, podIP: '127.0.0.1', running, isEnding: () => false, changed() {}, tell }, containers)
  return { results: memory.probes.get('c')!, memory, events, [Symbol.dispose]: () => prober.stopAll() }
}

test('startup and readiness probes get extra attempts until they succeed, whose failures do not count', async () => {
  const requests: Record<string, number> = {}
  await using server = Bun.serve({
    port: 0,
    hostname: '127.0.0.1',
    fetch({ url }) {
      const name = new URL(url).pathname.slice(1)
      requests[name] = (requests[name] ?? 0) + 1
      return new Response(null, { status: requests[name] > 3 ? 200 : 503 })
    },
  })
  const probe = (path: string) => ({
    httpGet: { port: server.port!, path },
    periodSeconds: 3600,
    timeoutSeconds: 60,
    failureThreshold: 2,
  })
  using _delayed = probing({ readinessProbe: { ...probe('delayed'), initialDelaySeconds: 3600 } })
  using _twice = probing({ readinessProbe: { ...probe('twice'), successThreshold: 2 } })
  using pod = probing({ startupProbe: probe('startup'), readinessProbe: probe('ready'), livenessProbe: probe('live') })
  await until('it is ready', () => pod.results.readiness === 'success' && pod.events.length >= 3)
  expect(pod.results).toEqual({ startup: 'success', readiness: 'success', liveness: 'success' })
  expect(requests).toEqual({ startup: 4, ready: 4, live: 1, twice: 1 })
  expect(pod.events.map((message) => message.split(' ')[0]).sort()).toEqual(['Liveness', 'Readiness', 'Startup'])
})

test("an exec probe's timeout counts only while the runtime responds", async () => {
  const fails = (code: Code) => () => Promise.reject(new ConnectError('failed', code))
  const run = (execSync: unknown, get: unknown) =>
    execProbe({ runtime: { execSync }, tasks: { get } } as RuntimeConnection, 'c', ['true'], 1000)
  const [timesOut, responds] = [fails(Code.DeadlineExceeded), async () => ({ process: { status: Status.RUNNING } })]
  expect(await run(timesOut, responds)).toMatchObject({ result: 'failure' })
  expect(await run(timesOut, fails(Code.Unimplemented))).toMatchObject({ result: 'failure' })
  expect(await run(timesOut, timesOut)).toEqual({ result: 'unknown', message: 'the container runtime did not respond' })
  expect(await run(fails(Code.Unavailable), responds)).toMatchObject({ result: 'unknown', isRuntimeDown: true })
})
