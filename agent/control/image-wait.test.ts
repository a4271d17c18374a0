/** The real controllers and the nodes' real prefetchers. Containers and the registry are simulated. */
import { afterEach, beforeEach, describe, expect, test } from 'bun:test'
import { createInformer } from '../../api/client/reflector.ts'
import { edgeLabel } from '../../api/object/edge-node.ts'
import type { ResourceRef } from '../../api/object/resource-ref.ts'
import { bindingLabels, siteLabel } from '../../api/object/site.ts'
import {
  deployments,
  namespaces,
  nodes,
  pods,
  replicasets,
  serviceaccounts,
  statefulsets,
} from '../../api/schema/generated/resources.ts'
import type { Deployment } from '../../api/schema/generated/types/apps-v1.ts'
import { nextImagesOf } from '../../api/schema/next-images.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { ImagePrefetcher } from '../worker/image/prefetch/prefetcher.ts'
import { SimulatedCluster } from './test/cluster.ts'
import { VirtualTime } from './test/virtual-time.ts'

const merge = { type: 'merge' } as const
const settle = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
let time: VirtualTime
let cluster: SimulatedCluster
let prefetcher: ImagePrefetcher
let registry: Set<string>
let pulls: string[]
let secretNames: string[]
let stopWatch: () => void

const label = (node: string, labels: Record<string, string>) =>
  cluster.client.resource(nodes).patch(node, { metadata: { labels } }, merge)

/** Its standby, node-1, never answers. */
beforeEach(async () => {
  time = new VirtualTime(1)
  registry = new Set(['app:1'])
  pulls = []
  const fateOf = ({ spec }: { spec?: { containers: { image?: string }[] } }) =>
    spec!.containers[0]!.image === 'broken:1' ? 'pend' : 'run'
  cluster = await SimulatedCluster.start({ nodes: 2, clock: time, fateOf })
  const { client } = cluster
  await label('node-0', { [siteLabel]: 'shop' })
  await client
    .resource(nodes)
    .patch('node-1', { metadata: { labels: { [siteLabel]: 'shop' } }, spec: { unschedulable: true } }, merge)
  await client.resource(namespaces).create({ metadata: { name: 'till', labels: bindingLabels('shop') } })
  const present = new Set(['app:1'])
  const ownPods = createInformer(client, pods, { log, fieldSelector: 'spec.nodeName=node-0' })
  stopWatch = () => ownPods.stop()
  prefetcher = new ImagePrefetcher({
    client,
    ownPods,
    log,
    clock: time,
    nodeName: 'node-0',
    isEligibleNode: () => true,
    hasDiskSpace: async () => true,
    pulled() {},
    async secrets(_, names) {
      secretNames = names
      return []
    },
    images: { pull: async () => ({ id: '' }), find: async () => undefined },
    pullRecords: {
      offers: () => [],
      usable: async (image) => (present.has(image) ? image : undefined),
      async pullWithAny(image) {
        pulls.push(image)
        if (!registry.has(image)) throw new Error('not found')
        present.add(image)
        return { id: image }
      },
    },
  })
  prefetcher.start()
})

afterEach(async () => {
  await prefetcher.stop()
  stopWatch()
  await cluster.stop()
  time.restore()
})

describe.each([statefulsets, deployments] as ResourceRef<Deployment>[])('$kind', (ref) => {
  let namespace: string
  const workloads = () => cluster.client.resource(ref, namespace)
  const podsNow = async () => (await cluster.client.resource(pods, namespace).list()).items
  const specOf = (image: string, more = {}) => ({ containers: [{ name: 'main', image, ...more }] })
  const update = (spec: object) => workloads().patch('db', { spec: { template: { spec } } }, merge)
  const untilPods = (...images: string[]) =>
    cluster.until(
      images.join(),
      async () => {
        const running = (await podsNow()).filter(({ status }) => status?.phase === 'Running')
        const isCounted = (await workloads().get('db')).status?.readyReplicas === images.length
        return isCounted && running.map(({ spec }) => spec!.containers[0]!.image).join() === images.join()
      },
      600_000,
    )
  const untilFailure = async () => {
    await cluster.until('it fails', async () => nextImagesOf(await workloads().get('db'))?.reason === 'PullFailed')
    return nextImagesOf(await workloads().get('db'))!.message
  }
  async function create(image = 'app:1', where = 'till'): Promise<void> {
    namespace = where
    const labels = { app: 'db' }
    const template = { metadata: { labels }, spec: specOf(image) }
    const strategy =
      ref.kind === 'Deployment' ? { strategy: { type: 'Recreate' } } : { podManagementPolicy: 'Parallel' }
    await workloads().create({
      metadata: { name: 'db' },
      spec: { selector: { matchLabels: labels }, template, ...strategy },
    })
    await settle(1000)
  }

  test('the old version keeps serving until the image is there, also after its pod is replaced or scaled', async () => {
    await create()
    const [before] = await podsNow()
    await update(specOf('app:2'))
    expect(await untilFailure()).toContain('node node-0 cannot pull app:2: not found')
    await settle(100_000)
    expect((await podsNow()).map(({ metadata }) => metadata!.uid)).toEqual([before!.metadata!.uid])
    expect(pulls.length).toBeLessThan(6)
    expect(prefetcher.wanted.map(({ image }) => image)).toEqual(['app:2'])
    expect(prefetcher.warnings).toMatchObject([{ code: 'update-image-failing' }])
    await cluster.client.resource(pods, namespace).delete(before!.metadata!.name!)
    await settle(20_000)
    await untilPods('app:1')
    await workloads().patch('db', { spec: { replicas: 2 } }, merge)
    await untilPods('app:1', 'app:1')
    registry.add('app:2')
    await untilPods('app:2', 'app:2')
    await settle(1000)
    expect([nextImagesOf(await workloads().get('db')), prefetcher.warnings]).toEqual([undefined, []])
  })

  test('a failover during the wait starts the old version, and a node that does not answer keeps it', async () => {
    await create()
    await update(specOf('app:2'))
    await untilFailure()
    const cordon = (name: string, unschedulable: boolean) =>
      cluster.client.resource(nodes).patch(name, { spec: { unschedulable } }, merge)
    const reasonAfter = async (ms: number) =>
      settle(ms).then(async () => nextImagesOf(await workloads().get('db'))?.reason)
    await cordon('node-0', true)
    await cluster.client.resource(pods, namespace).delete((await podsNow())[0]!.metadata!.name!)
    expect(await reasonAfter(20_000)).toBe('WaitingForPod')
    await cordon('node-1', false)
    expect(await reasonAfter(60_000)).toBe('Pulling')
    await untilPods('app:1')
  })

  test('going back restarts nothing', async () => {
    await create()
    const [before] = await podsNow()
    await update(specOf('app:2'))
    await untilFailure()
    // kubectl rollout undo would otherwise skip the running version.
    const sets = await cluster.client.resource(replicasets, namespace).list()
    expect(sets.items).toHaveLength(ref.kind === 'Deployment' ? 2 : 0)
    await update(specOf('app:1'))
    await cluster.until('no wait', async () => !nextImagesOf(await workloads().get('db')))
    expect((await podsNow()).map(({ metadata }) => metadata!.uid)).toEqual([before!.metadata!.uid])
  })

  test("the pull policy and the ServiceAccount's pull secrets are those of the new pod", async () => {
    await create()
    await cluster.client
      .resource(serviceaccounts, namespace)
      .create({ metadata: { name: 'app' }, imagePullSecrets: [{ name: 'login' }] })
    await update({ ...specOf('app:2', { imagePullPolicy: 'Never' }), serviceAccountName: 'app' })
    expect(await untilFailure()).toContain('its pull policy is Never')
    expect([pulls, secretNames]).toEqual([[], ['login']])
    registry.clear()
    await update(specOf('app:1', { imagePullPolicy: 'Always' }))
    await settle(1000)
    expect(await untilFailure()).toContain('cannot pull app:1')
  })

  test.each(['an unprotected namespace', 'an edge node', 'a broken pod'])('%s does not wait', async (kind) => {
    if (kind.includes('edge')) await label('node-0', { [edgeLabel]: 'true' })
    await create(kind.includes('broken') ? 'broken:1' : 'app:1', kind.includes('unprotected') ? 'default' : 'till')
    await update(specOf('app:2'))
    await untilPods('app:2')
    expect(pulls).toEqual([])
  })
})
