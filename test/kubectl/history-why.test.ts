import { afterAll, expect, test } from 'bun:test'
import { configmaps, namespaces, nodes, pods, statefulsets } from '../../api/schema/generated/resources.ts'
import { startHistoryCluster } from './history-cluster.ts'

const t = await startHistoryCluster({ isStill: true })
afterAll(() => t.stop())

test("why finds a workload's causes in its pods, their node and their ConfigMaps", async () => {
  const client = t.api.client('ann')
  await client.resource(namespaces).create({ metadata: { name: 'shop' } })
  await client
    .resource(nodes)
    .create({ metadata: { name: 'till' }, status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } })
  await client.resource(configmaps, 'shop').create({ metadata: { name: 'site' } })
  await client.resource(configmaps, 'shop').delete('site')
  const envFrom = [{ configMapRef: { name: 'site' } }, { secretRef: { name: 'extras', optional: true } }]
  const spec = { nodeName: 'till', containers: [{ name: 'db', image: 'postgers', envFrom }] }
  const labels = { app: 'db' }
  const { metadata } = await client.resource(statefulsets, 'shop').create({
    metadata: { name: 'db' },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  })
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: metadata!.uid!, controller: true },
  ]
  const state = { waiting: { reason: 'ImagePullBackOff' } }
  const containerStatuses = [{ name: 'db', image: 'postgers', imageID: '', ready: false, restartCount: 0, state }]
  for (const name of ['db-0', 'db-1']) {
    await client.resource(pods, 'shop').create({ metadata: { name, ownerReferences }, spec })
    await client.resource(pods, 'shop').patch(name, { status: { containerStatuses } }, { type: 'merge' }, 'status')
  }

  const why = await t.told('why', 'statefulset', 'db', '-n', 'shop')
  expect(why).toContain('Pod db-0: Its node till has not been heard from')
  expect(why).toMatch(
    /needs ConfigMap site, which does not exist.\n {2}because ConfigMap shop\/site was deleted .* by ann/,
  )
  expect(why).toContain('Pod db-0: Container db cannot pull its image: the image is postgers')
  expect(why).not.toMatch(/extras|db-1/)
  expect(await t.refusal('why', 'sts/db')).toContain('add -n shop')
})

test('why names failing probes, and a container that keeps exiting with status 0', async () => {
  const resource = t.api.client('ann').resource(pods, 'default')
  const probe = { tcpSocket: { port: 81 } }
  const containers = ['web', 'slow', 'once'].map((name) => ({
    name,
    image: 'app',
    readinessProbe: probe,
    startupProbe: probe,
  }))
  await resource.create({ metadata: { name: 'app' }, spec: { containers } })
  const containerStatuses = [
    { name: 'web', started: true, state: { running: {} } },
    { name: 'slow', started: false, state: { running: {} } },
    { name: 'once', state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated: { exitCode: 0 } } },
  ].map((one) => ({ ...one, image: 'app', imageID: '', ready: false, restartCount: 3 }))
  await resource.patch('app', { status: { containerStatuses } }, { type: 'merge' }, 'status')
  const why = await t.told('why', 'pod/app', '-n', 'default')
  expect(why).toContain('Container web is running but not ready: the readiness probe is')
  expect(why).toContain('Container slow is running but not ready: the startup probe is')
  expect(why).toContain('Container once keeps exiting with status 0')
})
