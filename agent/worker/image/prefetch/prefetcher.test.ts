import { afterEach, expect, test } from 'bun:test'
import { createInformer } from '../../../../api/client/reflector.ts'
import { SiteSwitch } from '../../../../api/client/site-switch.ts'
import { closeMemoryApi, openMemoryApi } from '../../../../api/local/test/memory-api.ts'
import { autonomyLabel, bindingLabels, siteLabel } from '../../../../api/object/site.ts'
import {
  cronjobs,
  namespaces,
  nodes,
  pods,
  serviceaccounts,
  statefulsets,
} from '../../../../api/schema/generated/resources.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { isEligibleNode } from '../../../control/object/eligible-node.ts'
import { ImagePrefetcher } from './prefetcher.ts'
import { wantedImages } from './wanted-images.ts'

let close: () => Promise<void>
afterEach(() => close())

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await Bun.sleep(1)
}

/** A prefetcher on the node `self`, whose pulls all fail. */
async function openShop() {
  const api = await openMemoryApi()
  const { client } = api
  await client.resource(namespaces).create({ metadata: { name: 'till', labels: { [autonomyLabel]: 'site' } } })
  for (const [name, site] of Object.entries({ self: 'shop', near: 'shop', far: 'office' }))
    await client.resource(nodes).create({ metadata: { name, labels: { [siteLabel]: site } } })
  const run = async (name: string, { nodeName = 'near', namespace = 'till', kind = 'ReplicaSet', spec = {} } = {}) => {
    const ownerReferences = [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }]
    const metadata = { name, labels: { 'pod-template-hash': 'a' }, ownerReferences }
    const stored = client.resource(pods, namespace)
    await stored.create({ metadata, spec: { ...spec, nodeName, containers: [{ name, image: name }] } })
    await stored.patch(name, { status: { phase: 'Running' } }, { type: 'merge' }, 'status')
  }
  const attempts: string[] = []
  const state = { nowMs: 0, fullDiskChecks: 0, present: '', password: 'old' }
  const branch = new SiteSwitch(() => client)
  const ownPods = createInformer(client, pods, { log: silentLogger, fieldSelector: 'spec.nodeName=self' })
  const prefetcher = new ImagePrefetcher({
    client,
    nodeName: 'self',
    isEligibleNode,
    ownPods,
    log: silentLogger,
    clock: { monotonicMs: () => state.nowMs },
    branch,
    images: { pull: async () => ({ id: '' }), find: async () => undefined },
    pullRecords: {
      offers: () => [
        {
          credentials: { username: 'till', password: state.password },
          proof: { secret: 'pull', hash: state.password },
        },
      ],
      usable: async (image) => (image === state.present ? 'id' : undefined),
      async pullWithAny(image) {
        attempts.push(image)
        throw new Error('the registry is down')
      },
    },
    secrets: async (_, names) => (names.includes('unreadable') ? Promise.reject(new Error('unreadable')) : []),
    hasDiskSpace: async () => state.fullDiskChecks-- <= 0,
    pulled() {},
  })
  const attempted = async (name: string) => {
    await run(name)
    await until(() => attempts.includes(name))
    return attempts.splice(0)
  }
  close = async () => {
    await prefetcher.stop()
    ownPods.stop()
    await closeMemoryApi(api)
  }
  return { client, run, state, branch, prefetcher, attempted }
}

test("only the site's autonomous Deployments are prefetched, with disk space and with back-off", async () => {
  const { run, state, prefetcher, attempted } = await openShop()
  state.fullDiskChecks = 1
  await run('remote', { nodeName: 'far' })
  await run('ordinary', { namespace: 'default' })
  await run('stateful', { kind: 'StatefulSet' })
  await run('a')
  prefetcher.start()
  expect(await attempted('b')).toEqual(['b'])
  expect(await attempted('c')).toEqual(['c'])
  state.nowMs = 3600_000
  expect(await attempted('d')).toEqual(['a', 'b', 'c', 'd'])
  expect(prefetcher.missingCount).toBe(4)
})

test('a bound namespace has the images of every workload that can fail over prefetched', async () => {
  const { client, run, prefetcher } = await openShop()
  prefetcher.start()
  const labels = { app: 'db' }
  const podSpec = (image: string) => ({ serviceAccountName: 'app', containers: [{ name: 'c', image }] })
  for (const site of ['office', 'shop']) {
    await client.resource(namespaces).create({ metadata: { name: site, labels: bindingLabels(site) } })
    await client
      .resource(serviceaccounts, site)
      .create({ metadata: { name: 'app' }, imagePullSecrets: [{ name: 'pull' }] })
    for (const name of ['suspended', 'report']) {
      const jobTemplate = { spec: { template: { spec: { ...podSpec(name), restartPolicy: 'Never' as const } } } }
      const spec = { schedule: '@daily', suspend: name === 'suspended', jobTemplate }
      await client.resource(cronjobs, site).create({ metadata: { name }, spec })
    }
  }
  const template = { metadata: { labels }, spec: podSpec('next') }
  await client.resource(statefulsets, 'shop').create({
    metadata: { name: 'db' },
    spec: { selector: { matchLabels: labels }, updateStrategy: { type: 'OnDelete' }, template },
  })
  for (const kind of ['DaemonSet', 'ReplicaSet', 'StatefulSet', 'Job', 'Cluster'])
    await run(kind.toLowerCase(), { namespace: 'shop', kind })
  const wanted = () => prefetcher.wanted.map(({ image, secretNames }) => [image, ...secretNames].join()).sort()
  await until(() => ['cluster', 'next,pull', 'report,pull'].every((one) => wanted().includes(one)))
  expect(wanted()).toEqual(['cluster', 'job', 'next,pull', 'replicaset', 'report,pull', 'statefulset'])
  await client.resource(nodes).patch('self', { metadata: { labels: { [siteLabel]: 'depot' } } }, { type: 'merge' })
  await until(() => wanted().length === 0)
})

test('a lasting failure is a warning until the image is present', async () => {
  const { state, prefetcher, attempted } = await openShop()
  prefetcher.start()
  await attempted('a')
  expect(prefetcher.warnings).toEqual([])
  state.nowMs = 300_000
  expect(prefetcher.warnings).toMatchObject([{ subject: 'till', text: expect.stringContaining('registry is down') }])
  state.present = 'a'
  await attempted('b')
  expect(prefetcher.warnings).toEqual([])
})

test('the end of a cut and a changed pull secret end the back-off', async () => {
  const { client, state, branch, prefetcher, attempted } = await openShop()
  branch.follow(() => client)
  prefetcher.start()
  await attempted('a')
  branch.follow(undefined)
  expect(await attempted('b')).toContain('a')
  state.nowMs += 30_000
  expect(await attempted('c')).not.toContain('a')
  state.nowMs += 30_000
  expect(await attempted('d')).toContain('a')
  state.nowMs += 30_000
  state.password = 'new'
  expect(await attempted('e')).toContain('a')
})

test('node affinity and taints exclude a pod, but a cordon does not', async () => {
  const { client, run, prefetcher, attempted } = await openShop()
  const taint = (key: string) =>
    client.resource(nodes).patch('self', { spec: { taints: [{ key, effect: 'NoSchedule' }] } }, { type: 'merge' })
  const required = { nodeSelectorTerms: [{ matchExpressions: [{ key: 'gpu', operator: 'Exists' }] }] }
  await run('a', { spec: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } } })
  await run('b', { spec: { tolerations: [{ key: 'reserved', operator: 'Exists' }] } })
  await taint('node.kubernetes.io/unschedulable')
  prefetcher.start()
  expect(await attempted('c')).toEqual(['b', 'c'])
  await taint('reserved')
  await until(() => prefetcher.wanted.map(({ image }) => image).join() === 'b')
})

test('an unreadable Secret holds up no other image, and a namespace gets one warning', async () => {
  const { run, state, prefetcher, attempted } = await openShop()
  await run('a', { spec: { imagePullSecrets: [{ name: 'unreadable' }] } })
  prefetcher.start()
  expect(await attempted('b')).toEqual(['b'])
  state.nowMs = 300_000
  expect(prefetcher.warnings).toHaveLength(1)
})

test('one namespace cannot use up the limit', () => {
  const podOf = (namespace: string, length: number) => ({
    metadata: { namespace },
    spec: { containers: Array.from({ length }, (_, index) => ({ name: 'c', image: `app:${index}` })) },
  })
  const wanted = [...wantedImages([podOf('greedy', 600), podOf('till', 3)]).values()]
  expect([wanted.length, wanted.filter(({ namespace }) => namespace === 'till').length]).toEqual([500, 3])
})
