import { afterEach, expect, test } from 'bun:test'
import { autonomyLabel, verdictAnnotation } from '../../../../api/object/site.ts'
import { deployments, namespaces, nodes, pods, replicasets } from '../../../../api/schema/generated/resources.ts'
import type { DeploymentSpec } from '../../../../api/schema/generated/types/apps-v1.ts'
import { silentLogger as log } from '../../../../mesh/logger/logger.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { Controller } from '../../controller-runtime/controller.ts'
import { Informers } from '../../controller-runtime/informers.ts'
import { nameOf, withMetadata } from '../../object/meta.ts'
import { isActive } from '../../object/pod.ts'
import { Scheduler } from '../../scheduler/scheduler.ts'
import { SimulatedCluster } from '../../test/cluster.ts'
import { VirtualTime } from '../../test/virtual-time.ts'
import { replicaSetController } from '../replicaset/controller.ts'
import { deploymentController } from './controller.ts'
import { conditionOf } from './status.ts'

let cluster: SimulatedCluster
let stop: () => Promise<void>
afterEach(() => stop())

const rest = (ms = 5000) => new Promise((resolve) => setTimeout(resolve, ms))
const merge = { type: 'merge' } as const
const template = (image: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'main', image, resources: { requests: { cpu: '4' } } }] },
})

/** Two pods with the image `a` on each of two nodes, of which node-1 is then cut off. */
async function start(spec: Partial<DeploymentSpec> = {}, autonomy = 'site'): Promise<void> {
  const clock = new VirtualTime(1)
  cluster = await SimulatedCluster.start({ nodes: 2, clock })
  // The test writes the verdicts.
  await cluster.control.stop()
  const { client } = cluster
  const informers = new Informers(client, log, Math.random)
  const context = {
    client,
    informers,
    events: { record() {} },
    clock,
    log,
    random: Math.random,
  } as unknown as ControlContext
  const controllers = [deploymentController, replicaSetController].map(
    (define) => new Controller(context, define(context)),
  )
  const running = [new Scheduler(context), ...controllers]
  stop = async () => {
    informers.stop()
    await Promise.all(running.map((one) => one.stop()))
    await cluster.stop()
    clock.restore()
  }
  await Promise.all(running.map((one) => one.start()))
  await client.resource(namespaces).patch('default', { metadata: { labels: { [autonomyLabel]: autonomy } } }, merge)
  await client.resource(deployments, 'default').create({
    metadata: { name: 'web' },
    spec: { replicas: 4, selector: { matchLabels: { app: 'web' } }, template: template('a'), ...spec },
  })
  await rest()
  await setCut(true)
  expect(await images()).toBe('aa|aa')
}

async function setCut(isCut: boolean): Promise<void> {
  const metadata = { annotations: { [verdictAnnotation]: isCut ? 'cut-off' : null } }
  await cluster.client.resource(nodes).patch('node-1', { metadata, spec: { unschedulable: isCut } }, merge)
  await rest()
}

async function change(spec: Partial<DeploymentSpec>): Promise<string> {
  await cluster.client.resource(deployments, 'default').patch('web', { spec }, merge)
  await rest()
  return images()
}

async function images(): Promise<string> {
  const { items } = await cluster.client.resource(pods).list()
  const on = (node: string) => items.filter((pod) => isActive(pod) && pod.spec?.nodeName === node)
  return ['node-0', 'node-1']
    .map((node) =>
      on(node)
        .map((pod) => pod.spec!.containers[0]!.image)
        .join(''),
    )
    .join('|')
}

async function progress(): Promise<string | undefined> {
  const { status } = await cluster.client.resource(deployments, 'default').get('web')
  return conditionOf(status?.conditions, 'Progressing')?.reason
}

test.each([
  ['RollingUpdate', 'bb|aa'],
  ['Recreate', 'aa|aa'],
])('a %s during a cut leaves %s, has no deadline, and finishes after the cut', async (type, expected) => {
  await start({ strategy: { type }, progressDeadlineSeconds: 20 })
  expect(await change({ template: template('b') })).toBe(expected)
  await rest(60_000)
  expect(await progress()).toBe('WaitingForCutOffNodes')
  await setCut(false)
  expect((await images()).replace('|', '')).toBe('bbbb')
  expect(await progress()).toBe('NewReplicaSetAvailable')
})

test('a rollout that binds pods across the cut before the verdict does not shrink the local share', async () => {
  await start()
  await setCut(false)
  cluster.workers.dead.add('node-1')
  const cordon = (unschedulable: boolean) =>
    cluster.client.resource(nodes).patch('node-0', { spec: { unschedulable } }, merge)
  await cordon(true)
  await change({ template: template('b') })
  await setCut(true)
  await cordon(false)
  await rest()
  expect(await images()).toStartWith('bb|')
  cluster.workers.revive('node-1')
  await setCut(false)
  expect((await images()).replace('|', '')).toBe('bbbb')
})

test('scaling changes only the local share, which keeps one replica', async () => {
  await start()
  expect(await change({ replicas: 5 })).toBe('aaa|aa')
  expect(await change({ replicas: 1 })).toBe('a|aa')
  expect(await change({ template: template('b') })).toBe('b|aa')
  expect(await change({ replicas: 0 })).toBe('|aa')
  expect(await change({ replicas: 2 })).toBe('|aa')
})

test('no pod is away in a namespace that is not autonomous', async () => {
  await start({}, 'none')
  expect(await change({ template: template('b') })).toBe('bbbb|')
})

test('a transaction that adds pods and resizes their ReplicaSet makes no controller create or delete a pod', async () => {
  await start()
  const { client, store } = cluster
  const { registry } = cluster.api
  const rs = (await client.resource(replicasets).list()).items[0]!
  const pod = (await client.resource(pods).list()).items.find(({ spec }) => spec?.nodeName === 'node-1')!
  const deployment = await client.resource(deployments, 'default').get('web')
  const changed = [
    [deployments, { ...deployment, spec: { ...deployment.spec, replicas: 24 } }],
    [replicasets, { ...rs, spec: { ...rs.spec, replicas: 24 } }],
    ...Array.from({ length: 20 }, (_, i) => [pods, withMetadata(pod, { name: `p${i}`, uid: `u${i}` })] as const),
  ] as const
  const changes = changed.map(([ref, object]) => ({
    key: registry.keyOf(registry.definitionOf(ref), 'default', nameOf(object)),
    value: Buffer.from(JSON.stringify(withMetadata(object, { resourceVersion: undefined }))),
  }))
  const { ring } = registry.cacheOf(registry.definitionOf(pods))
  const before = ring.end
  await store.commit({
    id: { origin: 'test', counter: 1 },
    class: 'durable',
    preconditions: [],
    changes,
    author: { peer: 'peer-1', user: 'merge' },
  })
  await rest()
  expect(ring.end - before).toBe(20)
})
