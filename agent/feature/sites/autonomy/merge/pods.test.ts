import { expect, setDefaultTimeout, test } from 'bun:test'
import { resourceQuota } from '../../../../../api/admission/quota/resource-quota.ts'
import { verdictAnnotation } from '../../../../../api/object/site.ts'
import { deployments, nodes, pods, replicasets, resourcequotas } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { startControl } from '../../../../control/control.ts'
import { failoverReason, isFailedOver } from '../../../../control/object/failed-over.ts'
import { isActive, isReady } from '../../../../control/object/pod.ts'
import { addNodes, FakeWorkers, fakeNode } from '../../../../control/test/fake-worker.ts'
import { deployment, type Opening, pass, TwoSides } from './test/two-sides.ts'

setDefaultTimeout(60_000)

type Side = Pick<Opening, 'api' | 'client'>

/** Runs the controllers and workers of one side during an action, and until they rest. */
async function run({ time: clock }: TwoSides, { api }: Side, action: () => Promise<unknown>): Promise<void> {
  const control = startControl({
    client: api.client('system:control'),
    term: 1,
    clock,
    log: silentLogger,
    clusterCaPem: '',
  })
  const workers = new FakeWorkers({ client: api.client('system:node:till'), clock })
  try {
    await control.ready()
    await action()
    await pass(5000)
  } finally {
    await control.stop()
    await workers.stop()
  }
}

const create = ({ client }: Side, name: string) => client.resource(deployments, 'shop').create(deployment(name, 3))
const change = ({ client }: Side, spec: object) =>
  client.resource(deployments, 'shop').patch('web', { spec }, { type: 'strategic' })
const image = (image: string, args?: string[]) => ({
  template: { spec: { containers: [{ name: 'main', image, args }] } },
})
const podsOf = async ({ client }: Side) => (await client.resource(pods, 'shop').list()).items
const factsOf = async (side: Side) =>
  (await podsOf(side)).map(({ metadata, status }) => [metadata!.name, metadata!.uid, status])
const imagesOf = async (side: Side) =>
  (await podsOf(side)).filter(isReady).map(({ spec }) => spec!.containers[0]!.image)
const sizesOf = async ({ client }: Side) =>
  (await client.resource(replicasets, 'shop').list()).items.map(({ spec }) => spec!.replicas)

async function cut(sides: TwoSides): Promise<Opening> {
  await addNodes(sides.client, [fakeNode('till')])
  await run(sides, sides, () => create(sides, 'web'))
  return await sides.open()
}

const actions: [string, (site: Side) => Promise<unknown>][] = [
  ['a rollout', (site) => change(site, image('web:2'))],
  ['a rollout with more replicas', (site) => change(site, { ...image('web:2'), replicas: 5 })],
  ['scaling down', (site) => change(site, { replicas: 1 })],
  ['a new Deployment', (site) => create(site, 'other')],
  [
    'a deleted pod',
    async (site) => site.client.resource(pods, 'shop').delete((await podsOf(site))[0]!.metadata!.name!),
  ],
]

test.each(actions)("after %s, main's controllers find the site's pods and leave them alone", async (_, action) => {
  await using sides = await TwoSides.start()
  const site = await cut(sides)
  await run(sides, site, () => action(site))
  const facts = await factsOf(site)
  expect(facts).not.toEqual(await factsOf(sides))
  expect(await factsOf(await sides.open(site))).toEqual(facts)
  await sides.merge(site)
  expect([await factsOf(sides), await sizesOf(sides)]).toEqual([facts, await sizesOf(site)])
  await run(sides, sides, async () => {})
  expect([await factsOf(sides), await sides.conflicts()]).toEqual([facts, []])
  for (const { value } of (await sides.store.list('registry/')).entries)
    expect(Buffer.from(value).toString()).not.toMatch(/45036\d{11}/)
})

test('pods join the ReplicaSet that main created for the same template', async () => {
  await using sides = await TwoSides.start()
  const site = await cut(sides)
  for (const side of [site, sides]) await run(sides, side, () => change(side, image('web:2')))
  await sides.merge(site)
  expect(new Set((await podsOf(sides)).map(({ metadata }) => metadata!.ownerReferences![0]!.uid)).size).toBe(1)
  expect(await imagesOf(sides)).toHaveLength(6)
  await run(sides, sides, async () => {})
  expect(await imagesOf(sides)).toEqual(Array(3).fill('web:2'))
})

test("the pods of a conflicting change are adopted, and roll to main's version", async () => {
  await using sides = await TwoSides.start()
  const site = await cut(sides)
  await run(sides, site, () => change(site, image('web:2')))
  await change(sides, image('web:3'))
  await sides.merge(site)
  expect([await factsOf(sides), await sides.reasons()]).toEqual([await factsOf(site), ['web: FieldConflict']])
  await run(sides, sides, async () => {})
  expect(await imagesOf(sides)).toEqual(Array(3).fill('web:3'))
})

const revocations: [string, (sides: TwoSides) => unknown][] = [
  ['a revoked permission', (sides) => Object.assign(sides, { allows: () => false })],
  ['a revoked certificate', ({ revoked }) => revoked.add('a1')],
  ['a removed node', ({ removed }) => removed.add('primary')],
]

test.each(revocations)('after %s, the pods of the change are not adopted', async (_, revoke) => {
  await using sides = await TwoSides.start()
  const site = await cut(sides)
  await run(sides, site, () => change(site, image('web:2')))
  revoke(sides)
  await sides.merge(site)
  expect(await imagesOf(sides)).not.toContain('web:2')
  await run(sides, sides, async () => {})
  expect([await imagesOf(sides), await sides.reasons()]).toEqual([Array(3).fill('web:1'), ['web: Forbidden']])
})

test('the pods of a deleted Deployment are not adopted', async () => {
  await using sides = await TwoSides.start()
  const site = await cut(sides)
  await run(sides, site, () => change(site, { replicas: 4 }))
  await run(sides, sides, () => sides.client.resource(deployments, 'shop').delete('web'))
  await sides.merge(site)
  expect([await podsOf(sides), await sizesOf(sides)]).toEqual([[], []])
})

test.each([
  ['is still silent', 2],
  ['is still silent, but Ready on main', 2],
  ['is reachable again', 3],
  ['confirmed it', 2],
])('an eviction from a node that %s leaves %d pods', async (state, count) => {
  await using sides = await TwoSides.start()
  const site = await cut(sides)
  const judge = ({ client }: Side, verdict: string) =>
    client
      .resource(nodes)
      .patch('till', { metadata: { annotations: { [verdictAnnotation]: verdict } } }, { type: 'merge' })
  await judge(site, 'dead')
  const isSilent = state.startsWith('is still silent')
  if (state.endsWith('Ready on main')) sides.dead.add('till')
  else await judge(sides, 'cut-off')
  const name = (await podsOf(site))[0]!.metadata!.name!
  const evictor = site.api.client('system:control').resource(pods, 'shop')
  const conditions = [{ type: 'DisruptionTarget', status: 'True', reason: failoverReason }]
  await evictor.patch(name, { status: { conditions } }, { type: 'strategic' }, 'status')
  await evictor.delete(name)
  if (state === 'confirmed it')
    await site.api.client('system:node:till').resource(pods, 'shop').delete(name, { gracePeriodSeconds: 0 })
  if (!isSilent) sides.reachable.add('till')
  const replayed = await sides.open(site)
  await sides.merge(site)
  expect((await podsOf(sides)).some(isFailedOver)).toBe(isSilent)
  for (const side of [replayed, sides])
    expect([(await podsOf(side)).filter(isActive).length, await sizesOf(side)]).toEqual([count, [count]])
})

test('a branch never sees an unbound pod of main', async () => {
  await using sides = await TwoSides.start()
  const pod: Pod = { ...deployment('web', 1).spec!.template, metadata: { name: 'waiting' } }
  await sides.client.resource(pods, 'shop').create(pod)
  expect(await podsOf(await sides.open())).toEqual([])
})

test('pods that exceed one transaction are merged in several', async () => {
  await using sides = await TwoSides.start()
  const site = await cut(sides)
  await run(sides, site, () => change(site, image('web:2', ['x'.repeat(900_000)])))
  await sides.merge(site)
  const uidsOf = async (side: Side) => (await podsOf(side)).map(({ metadata }) => metadata!.uid)
  expect([await uidsOf(sides), await sizesOf(sides), await sides.reasons()]).toEqual([
    await uidsOf(site),
    await sizesOf(site),
    [],
  ])
})

test('a replay and a merge charge the quota before any controller can use it again', async () => {
  await using sides = await TwoSides.start()
  const quotasOf = ({ client }: Side) => client.resource(resourcequotas, 'shop')
  const hard = { pods: '9', 'count/deployments.apps': '3' }
  await quotasOf(sides).create({ metadata: { name: 'all' }, spec: { hard } })
  const site = await cut(sides)
  await run(sides, site, () => Promise.all([create(site, 'a'), create(site, 'b'), change(site, image('web:2'))]))
  const reopened = await sides.open(site)
  sides.api.registry.admission.add(resourceQuota(sides.api.registry))
  await sides.merge(site)
  for (const side of [reopened, sides]) expect((await quotasOf(side).get('all')).status?.used).toEqual(hard)
})
