/** Good and bad changes of a stack in three sites, with the real Helm. The workers are simulated. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { siteStacks } from '../../agent/feature/sites/site-deployment/shared/stack.ts'
import { claim, job, object, settings, workload } from '../../agent/feature/sites/site-deployment/test/objects.ts'
import type { StackCluster } from '../../agent/feature/sites/site-deployment/test/stack-cluster.ts'
import { daemonsets, deployments, jobs, services, statefulsets } from '../../api/schema/generated/resources.ts'
import { startStackScene } from './stack-scene.ts'

setDefaultTimeout(600_000)

const allReady = 'Ready Ready Ready'
const database = (image: string, size = '1Gi', more = {}) => {
  const { metadata, spec } = claim(size) as never as { metadata: object; spec: object }
  return workload(statefulsets, image, { volumeClaimTemplates: [{ metadata, spec }], replicas: 0, ...more })
}
function printer(image: string) {
  const labels = { app: 'printer' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image }] } }
  return object(statefulsets, 'printer', {
    spec: { selector: { matchLabels: labels }, template, updateStrategy: { type: 'OnDelete' } },
  })
}
const parts = {
  settings: settings('$(MODE)'),
  till: workload(deployments, 'good', { replicas: '$(TILLS)' }),
  database: database('good'),
  printer: printer('good'),
  job: job('job-1'),
}
const manifestsWith = (changes: object = {}) => ({
  manifests: Object.values({ ...parts, ...changes })
    .map((one) => JSON.stringify(one))
    .join('\n---\n'),
})
const good = {
  ...manifestsWith(),
  values: { MODE: 'good', TILLS: 2 },
  secrets: [],
  siteSelector: {},
  progressDeadlineSeconds: 20,
}

let scene: Awaited<ReturnType<typeof startStackScene>>
let t: StackCluster

beforeAll(async () => {
  scene = await startStackScene(3)
  t = scene.t
  await t.create(good)
  await t.untilSites(allReady)
})
afterAll(() => scene[Symbol.asyncDispose]())

async function apply(spec: object): Promise<void> {
  await t
    .of(siteStacks)
    .patch('shop', [{ op: 'replace', path: '/spec', value: { ...good, ...spec } }], { type: 'json' })
}

const secondSite = async () =>
  JSON.stringify([await t.of(deployments, 'shop-s02').get('till'), await t.of(jobs, 'shop-s02').get('migrate')])

const failed = 'Failed Waiting Waiting'

test.each([
  ['an image that does not start', manifestsWith({ till: workload(deployments, 'bad') }), failed, 'Deployment till'],
  ['a fatal setting in a ConfigMap', { values: { ...good.values, MODE: 'bad' } }, failed, 'Deployment till'],
  ['a failed migration that expires at once', manifestsWith({ job: job('failing') }), failed, 'Job migrate has failed'],
  ['a migration that hangs', manifestsWith({ job: job('bad') }), failed, 'Job migrate is not ready'],
  [
    'a StatefulSet that does not start',
    manifestsWith({ database: database('bad', '1Gi', { replicas: 1 }) }),
    failed,
    'StatefulSet db',
  ],
  ['a bad image with the strategy OnDelete', manifestsWith({ printer: printer('bad') }), failed, 'OnDelete'],
  ['a DaemonSet that does not start', manifestsWith({ more: workload(daemonsets, 'bad') }), failed, 'DaemonSet till'],
  [
    'an invalid Service',
    manifestsWith({ more: object(services, 'till', { spec: { ports: [{ port: 0 }] } }) }),
    failed,
    'port',
  ],
  [
    'a kind that does not exist',
    manifestsWith({ more: { ...settings(''), kind: 'Setting' } }),
    failed,
    'no matches for kind',
  ],
  ['a smaller volume', manifestsWith({ database: database('good', '1Mi') }), failed, 'Forbidden'],
  ['a missing Secret', { secrets: [{ name: 'payment' }] }, 'Failed Failed Failed', 'the Secret payment is missing'],
  [
    'a mistyped selector',
    { siteSelector: { matchLabels: { kind: 'typo' } } },
    'Stopped Stopping Stopping',
    'no site matches',
  ],
])(
  '%s does not reach the second site, and the earlier manifest heals the first',
  async (_, change, phases, message) => {
    const before = await secondSite()
    await apply(change)
    expect(await t.untilSites(phases)).toContain(message)
    await apply({})
    await t.untilSites(allReady)
    expect(await secondSite()).toBe(before)
  },
)

test('a changed Job, a larger volume template and a number need no work in the sites', async () => {
  await apply({
    ...manifestsWith({ job: job('job-2'), database: database('good', '2Gi') }),
    values: { MODE: 'good', TILLS: 3 },
  })
  await t.untilSites(allReady)
  const { spec, status } = await t.of(jobs, 'shop-s03').get('migrate')
  expect([spec!.template.spec!.containers[0]!.image, status!.succeeded]).toEqual(['job-2', 1])
  expect((await t.of(deployments, 'shop-s03').get('till')).spec!.replicas).toBe(3)
  expect((await t.status())!.sites.map(({ message }) => message)).toEqual([undefined, undefined, undefined])
})

test('a new revision restores a deleted object', async () => {
  await t.of(deployments, 'shop-s02').delete('till')
  await t.untilSites('Ready Drifted Ready')
  await t.change({ revision: 1 })
  await t.untilSites(allReady)
})
