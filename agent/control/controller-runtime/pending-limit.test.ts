import { expect, test } from 'bun:test'
import type { Informer } from '../../../api/client/informer.ts'
import { pods, replicasets } from '../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { startTestServer } from '../../../test/kubectl/test-server.ts'
import { until } from '../../../test/lab/until.ts'
import { startControl } from '../control.ts'
import { PendingLimit } from './pending-limit.ts'

test('a workload creates only so many pending pods, says why, and leaves other namespaces alone', async () => {
  const t = await startTestServer()
  const client = t.api.client('system:control')
  const control = startControl({ client, term: 1, clock: systemClock, log: silentLogger, clusterCaPem: 'PEM' })
  await control.ready()
  const create = (namespace: string, replicas: number) => {
    const labels = { app: 'web' }
    const spec = { containers: [{ name: 'main', image: 'i', args: ['x'.repeat(1_000_000)] }] }
    return t.client.resource(replicasets, namespace).create({
      metadata: { name: 'web' },
      spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    })
  }
  const statusOf = async (namespace: string) => (await t.client.resource(replicasets, namespace).get('web')).status
  const countIn = async (namespace: string) => (await t.client.resource(pods, namespace).list()).items.length
  await create('default', 60)
  await until('it has failed or is done', async () => {
    const status = await statusOf('default')
    return status?.conditions !== undefined || status?.replicas === 60
  })
  expect((await statusOf('default'))?.conditions?.[0]?.message).toContain('5000 pending pods or 32 MiB')
  expect(await countIn('default')).toBeLessThan(60)
  await create('kube-public', 1)
  await until('the other namespace has its pod', async () => (await countIn('kube-public')) === 1)
  await control.stop()
  await t.stop()
}, 60_000)

test.each([
  [4999, 'Pending', 100, true],
  [5000, 'Pending', 100, false],
  [6000, 'Succeeded', 10_000, true],
  [40, 'Failed', 1_000_000, false],
])('%d pods in phase %s of %d bytes leave room: %p', async (count, phase, sizeBytes, hasRoom) => {
  const stored: Pod = { metadata: { annotations: { a: 'x'.repeat(sizeBytes) } }, status: { phase } }
  const limit = new PendingLimit(pods, { list: () => Array(count).fill(stored) } as unknown as Informer<Pod>)
  const pod = { metadata: { name: 'new', namespace: 'default' } }
  const outcome = await limit.admit(pod, async () => pod).catch((error) => error.code)
  expect(outcome).toBe(hasRoom ? pod : 403)
})
