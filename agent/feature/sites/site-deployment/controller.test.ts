import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { siteLabel } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { customresourcedefinitions, deployments, nodes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { readiness } from '../../../control/controller/node/lifecycle.ts'
import { crdInstaller } from '../../../control/controller-runtime/crd-installer.ts'
import { SimulatedCluster } from '../../../control/test/cluster.ts'
import { addNodes, fakeNode } from '../../../control/test/fake-worker.ts'
import { VirtualTime } from '../../../control/test/virtual-time.ts'
import { siteCrd } from '../sites/crd.ts'
import { controllers } from './controllers.ts'
import { siteDeploymentCrds } from './settings.ts'
import { siteDeployments } from './shared/kind.ts'

let time: VirtualTime
let cluster: SimulatedCluster
const of = <T extends KubernetesObject>(ref: ResourceRef<T>) =>
  cluster.client.resource(ref, ref.namespaced ? 'default' : undefined)
const template = (image: string) => ({ spec: { containers: [{ name: 'till', image }] } })
const create = (spec: object) =>
  of(siteDeployments).create({
    apiVersion: 'skein.local/v1',
    kind: 'SiteDeployment',
    metadata: { name: 'till' },
    spec: { template: template('v1'), progressDeadlineSeconds: 30, ...spec },
  })
const change = (spec: object) => of(siteDeployments).patch('till', { spec }, { type: 'merge' })
const images = async () =>
  (await of(deployments).list()).items.map(({ spec }) => spec!.template.spec!.containers[0]!.image)

async function until(holds: () => Promise<unknown>) {
  for (let tries = 0; !(await holds().catch(() => false)); tries++) {
    if (tries > 300) throw new Error(`never true: ${holds}`)
    await new Promise((resolve) => setTimeout(resolve, 1000))
  }
}

const untilPhase = (phase: string) =>
  until(async () => {
    const { metadata, status } = await of(siteDeployments).get('till')
    return status?.phase === phase && status.observedGeneration === metadata.generation
  })

async function addSite(name: string, values = {}) {
  const node = fakeNode(`node-${name}`)
  node.metadata!.labels = { ...node.metadata!.labels, [siteLabel]: name }
  await addNodes(cluster.client, [node])
  const metadata = { name, labels: { kind: 'shop' } }
  await of(sites).create({ apiVersion: 'skein.local/v1', kind: 'Site', metadata, spec: { values } })
}

beforeEach(async () => {
  time = new VirtualTime(1)
  const fateOf = (pod: Pod) => (pod.spec!.containers[0]!.image === 'bad' ? 'pend' : 'run')
  cluster = await SimulatedCluster.start({
    nodes: 0,
    clock: time,
    fateOf,
    featureControllers: [crdInstaller([siteDeploymentCrds]), ...controllers],
  })
  await of(customresourcedefinitions).create(siteCrd)
  await until(async () => (await of(sites).list()) && of(siteDeployments).list())
  for (const name of ['a', 'b', 'c']) await addSite(name)
})

afterEach(async () => {
  await cluster.stop()
  time.restore()
})

test('each selected site runs its replicas with its values, also a site that joins later', async () => {
  const container = { name: 'till', image: 'v1', envFrom: [{ configMapRef: { name: 'till-$(SKEIN_SITE)' } }] }
  await create({
    siteSelector: { matchLabels: { kind: 'shop' } },
    template: { spec: { containers: [container] } },
    values: { CURRENCY: 'EUR' },
    overrides: [{ site: 'b', replicas: 2, values: { CURRENCY: '$' } }],
  })
  await untilPhase('Complete')
  await addSite('d', { CURRENCY: 'CHF', OTHER: 'x' })
  await of(sites).patch('c', { metadata: { labels: { kind: 'office' } } }, { type: 'merge' })
  const running = async () =>
    (await of(pods).list()).items
      .map(({ spec }) => spec!)
      .map(({ nodeName, containers }) =>
        [
          nodeName,
          ...containers[0]!.env!.map(({ value }) => value),
          containers[0]!.envFrom![0]!.configMapRef!.name,
        ].join(' '),
      )
  await until(async () => (await running())[3]?.startsWith('node-d'))
  expect(await running()).toEqual([
    'node-a EUR a till-a',
    'node-b $$ b till-b',
    'node-b $$ b till-b',
    'node-d CHF d till-d',
  ])
})

test('a rollout stops at the first failure, and a correction continues it', async () => {
  await create({ firstSites: ['b'] })
  await untilPhase('Complete')
  await change({ template: template('bad') })
  await untilPhase('Failed')
  await cluster.changeLeader()
  expect(await images()).toEqual(['v1', 'bad', 'v1'])
  await change({ template: template('v2') })
  await untilPhase('Complete')
  expect(await images()).toEqual(['v2', 'v2', 'v2'])
})

test('a rollout stays stopped when the failed site goes offline', async () => {
  await create({})
  await untilPhase('Complete')
  await change({ template: template('bad') })
  await untilPhase('Failed')
  cluster.workers.dead.add('node-a')
  await until(async () => readiness(await of(nodes).get('node-a')) === 'Unknown')
  await change({ firstSites: ['a'] })
  await untilPhase('Failed')
  expect(await images()).toEqual(['bad', 'v1', 'v1'])
  await change({ template: template('v2') })
  await untilPhase('WaitingForSites')
  expect(await images()).toEqual(['bad', 'v2', 'v2'])
})

test('an offline site is skipped, and updated when it returns', async () => {
  await create({})
  await untilPhase('Complete')
  cluster.workers.dead.add('node-a')
  await untilPhase('WaitingForSites')
  await change({ template: template('v2') })
  await untilPhase('WaitingForSites')
  expect(await images()).toEqual(['v1', 'v2', 'v2'])
  cluster.workers.revive('node-a')
  await untilPhase('Complete')
  expect(await images()).toEqual(['v2', 'v2', 'v2'])
})

test("a site's own change lasts until the next rollout, and a deleted Site object takes no pods along", async () => {
  await create({})
  await untilPhase('Complete')
  await of(deployments).patch('till-a', { spec: { template: template('fix') } }, { type: 'strategic' })
  await of(sites).delete('c')
  await change({ firstSites: ['b'] })
  await untilPhase('Complete')
  expect(await images()).toEqual(['fix', 'v1', 'v1'])
  await change({ template: template('v2') })
  await untilPhase('Complete')
  expect(await images()).toEqual(['v2', 'v2', 'v1'])
})

test("somebody else's Deployment of the same name is left alone", async () => {
  const labels = { app: 'other' }
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, ...template('other') } }
  await of(deployments).create({ metadata: { name: 'till-a' }, spec })
  await create({})
  await untilPhase('Failed')
  expect(await images()).toEqual(['other', 'v1', 'v1'])
})

test.each([
  ['in one site', 5, 'x'.repeat(4096)],
  ['bytes of Deployments', 4, 'x'.repeat(3500)],
  // Each `$` is doubled, which the estimate leaves to the API.
  ['exceeds the limit', 3, '$'.repeat(4096)],
])(
  'a version that expands too far says "%s", keeps its Deployments, and can be corrected',
  async (why, length, value) => {
    await create({})
    await untilPhase('Complete')
    const containers = Array.from({ length }, (_, at) => ({ name: `c${at}`, image: 'v2' }))
    const values = Object.fromEntries(Array.from({ length: 100 }, (_, at) => [`V${at}`, value]))
    await change({ values, template: { spec: { containers } } })
    await untilPhase('Failed')
    expect((await of(siteDeployments).get('till')).status?.conditions?.[0]?.message).toContain(why)
    expect(await images()).toEqual(['v1', 'v1', 'v1'])
    await change({ values: null })
    await untilPhase('Complete')
  },
)

test('a status with wrong types is refused, and one that an earlier release stored is replaced', async () => {
  await create({})
  const spoil = () =>
    of(siteDeployments).patch('till', { status: { sites: 'a', phase: 'b' } }, { type: 'merge' }, 'status')
  await expect(spoil()).rejects.toMatchObject({ code: 422 })
  const untyped = [{ op: 'remove', path: '/spec/versions/0/schema/openAPIV3Schema/properties/status/properties' }]
  await of(customresourcedefinitions).patch('sitedeployments.skein.local', untyped, { type: 'json' })
  await until(spoil)
  await untilPhase('Complete')
})
