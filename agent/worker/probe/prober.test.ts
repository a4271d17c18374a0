import { expect, test } from 'bun:test'
import type { Container } from '../../../api/schema/generated/types/core-v1.ts'
import { until } from '../../../test/lab/until.ts'
import { type ContainerState, newPodWorkerState } from '../model/state.ts'
import type { RuntimeConnection } from '../runtime/connection.ts'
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
  const running = [{ id: 'c', name: 'main', state: 'running' } as ContainerState]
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
  const running = [{ id: 'c', name: 'main', state: 'running' } as ContainerState]
  const memory = newPodWorkerState()
  prober.sync({ pod, memory, podIP: '127.0.0.1', running, isEnding: () => false, changed() {}, tell() {} }, containers)
  await until('the probe has run again or failed', () => requests > 1 || memory.probes.get('c')?.liveness === 'failure')
  prober.stopAll()
  expect(memory.probes.get('c')?.liveness).toBe('success')
})
