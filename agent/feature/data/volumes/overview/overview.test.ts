import { afterEach, beforeEach, expect, test } from 'bun:test'
import { capabilitiesAnnotation } from '../../../../../api/object/capabilities.ts'
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import {
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { manifestFor } from '../../../../worker/volume/local-path/folder-manifest.ts'
import { descriptionText } from '../command/describe.ts'
import { VolumeScene } from '../control/test/scene.ts'
import type { VolumeListing } from '../listing.ts'
import { planText, runningPrimaryText } from '../shared/promotion.ts'
import { promote } from './promotion.ts'
import { ofNamespace } from './report-api.ts'
import type { Sources } from './sources.ts'
import { describe, survey } from './survey.ts'
import { purge, undelete } from './trash.ts'

let scene: VolumeScene
const request = { volume: 'shop/data' }

beforeEach(async () => {
  scene = await VolumeScene.start()
  await scene.run('copied')
})
afterEach(() => scene.stop())

async function sources(trash: VolumeListing['trash'] = []): Promise<Sources> {
  const { items } = await scene.of(replicatedVolumes).list()
  const holders = {
    volumes: (): ReplicatedVolume[] => items,
    ask: (node: string) => scene.holders.ask(node, items[0]!.metadata!.name),
  }
  return {
    nodeName: 'node-1',
    client: scene.cluster.client,
    holders: holders as unknown as Sources['holders'],
    clusterVolumes: {
      list: async () => ({ volumes: [], trash, unanswered: [] }),
    } as unknown as Sources['clusterVolumes'],
    nodeNames: () => ['node-0', 'node-1', 'node-2'],
    isEdge: () => false,
    possibleHolders: () => [],
    folderUsage: async () => ({}),
  }
}

test('a promotion shows the loss first, and is stored only as it was confirmed', async () => {
  const early = await promote(await sources(), request)
  expect(early.isPrimaryRunning).toBe(true)
  await scene.killPrimary()
  await scene.pass(60)
  const summary = await describe(await sources(), 'shop/data')
  expect(summary).toMatchObject({ state: 'unavailable', copies: [{ node: 'node-1', state: 'behind' }] })
  expect(summary.problems[0]).toContain('skein volumes promote shop/data')
  expect(await messageOf(promote(await sources(), { ...request, digest: early.digest }))).toContain('has changed')
  const plan = await promote(await sources(), request)
  expect(planText(plan)).toMatch(/shop\/data loses all writes after .*at most 60s/)
  expect((await scene.volume()).status.primary).toBe('node-0')
  await promote(await sources(), { ...request, digest: plan.digest })
  expect((await scene.volume()).status.primary).toBe('node-1')
})

test('a primary without its volume holder counts as running until it is off', async () => {
  await scene.patch(nodes, 'node-0', {
    metadata: { annotations: { [capabilitiesAnnotation]: 'volume-holder=failed' } },
  })
  const down = await sources()
  const { ask } = down.holders
  down.holders.ask = (node) => (node === 'node-0' ? Promise.reject(new Error('no holder')) : ask(node))
  const plan = await promote(down, request)
  expect(plan.isPrimaryRunning).toBe(true)
  expect(runningPrimaryText(plan)).toContain('may still be writing')
  await scene.killPrimary()
  await scene.pass(60)
  expect((await promote(down, request)).isPrimaryRunning).toBe(false)
})

test('a deleted volume is shown only to its own namespace, and is found only if the name is unambiguous', async () => {
  expect(await messageOf(purge(await sources(), request))).toContain('is not in the trash')
  await scene.of(statefulsets).delete('db')
  await scene.of(persistentvolumeclaims).delete('data')
  await scene.pass(10)
  const owner = { namespace: 'shop', name: 'data' }
  const both = await sources([
    { id: 'pvc-1', volume: 'pvc-1', node: 'node-2', owner, namespaceUid: 'earlier', remainingMs: 1 },
  ])
  const all = await survey(both)
  expect(all.deleted).toHaveLength(2)
  expect((await ofNamespace(both, all, 'shop')).deleted).toMatchObject([{ mode: 'copied' }])
  expect((await ofNamespace(both, all, 'default')).deleted).toEqual([])
  expect(await messageOf(purge(both, request))).toContain('several deleted volumes')
  expect(await messageOf(purge(await sources(), { ...request, node: 'node-1' }))).toContain('omit --node')
  await undelete(await sources(), request)
  expect(await survey(await sources())).toMatchObject({ deleted: [], summaries: [{ pvc: 'data' }] })
})

test('a PV that is older than a move of its folder is not ready, and a person points it at that folder', async () => {
  const [bound, claim] = manifestFor(
    { name: 'pvc-1', path: '/old/pvc-1' },
    { namespace: 'shop', name: 'files' },
    'node-0',
  )
  await scene.of(persistentvolumeclaims).create(claim)
  await scene.of(persistentvolumes).create(bound)
  await scene.killPrimary()
  const folder = { name: 'pvc-1', path: '/new/pvc-1', state: 'used', volume: 'pvc-1', node: 'node-2' }
  const list = async (nodes: string[]) => ({
    volumes: nodes.includes('node-2') ? [folder] : [],
    trash: [],
    unanswered: [],
  })
  const moved = { ...(await sources()), clusterVolumes: { list } as never }
  expect((await survey(moved)).summaries.find(({ name }) => name === 'pvc-1')?.state).toBe('unknown')
  expect((await describe(moved, 'shop/files')).places).toEqual([
    { kind: 'folder', node: 'node-2', state: 'present' },
    { kind: 'folder', node: 'node-0', state: 'absent' },
  ])
  expect(await messageOf(promote(moved, { volume: 'shop/files' }))).toContain('--to: expected a node')
  const wanted = { volume: 'shop/files', to: 'node-2' }
  await promote(moved, { ...wanted, digest: (await promote(moved, wanted)).digest })
  await scene.pass(3)
  expect(await describe(moved, 'shop/files')).toMatchObject({ primary: 'node-2', state: 'ready' })
  expect((await scene.of(persistentvolumes).get('pvc-1')).spec?.local?.path).toBe('/new/pvc-1')
})

test('the inventory lists a former member that may have become a holder', async () => {
  const { places } = await describe({ ...(await sources()), possibleHolders: () => ['former'] }, 'shop/data')
  expect(places).toContainEqual({ kind: 'copy', node: 'former', state: 'absent' })
})

test("a volume's description names the earlier data of its PVC in the trash", async () => {
  const trashed = (id: string, name: string) => ({
    id,
    volume: id,
    node: 'node-2',
    owner: { namespace: 'shop', name },
    remainingMs: 1,
  })
  const summary = await describe(
    await sources([trashed('pvc-earlier', 'data'), trashed('pvc-other', 'files')]),
    'shop/data',
  )
  expect(descriptionText(summary)).toMatch(/in the trash.*pvc-earlier +node-2/s)
  expect(descriptionText(summary)).not.toContain('pvc-other')
})

test('a PV that is older than its conversion names the conversion as the remedy', async () => {
  const [bound] = manifestFor({ name: 'pvc-1', path: '/old/pvc-1' }, { namespace: 'shop', name: 'files' }, 'node-0')
  await scene.of(persistentvolumes).create(bound)
  const folder = { name: 'pvc-1', path: '/old/pvc-1', state: 'missing', volume: 'pvc-1', node: 'node-0' }
  const restored = await sources()
  restored.clusterVolumes.list = async () => ({ volumes: [folder], trash: [], unanswered: [] }) as VolumeListing
  const remedy = async () => (await describe(restored, 'shop/files')).problems[0]
  expect(await remedy()).toContain('mount its disk')
  restored.holders.ask = async (node) => [{ volume: 'pvc-1', node, role: 'orphan', epoch: 1, capacityBytes: 1 }]
  expect(await remedy()).toContain('skein volumes convert shop/files')
})
