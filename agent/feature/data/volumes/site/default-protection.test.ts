import { afterEach, expect, test } from 'bun:test'
import { defaultClass } from '../../../../../api/admission/default-class.ts'
import { bindingLabels, siteLabel } from '../../../../../api/object/site.ts'
import { volumeSupportAnnotation } from '../../../../../api/object/volume-kind.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import { becomesFolder } from '../../../../control/object/volume-match.ts'
import { localPathClass } from '../../../../worker/volume/local-path/provisioner.ts'
import { VolumeScene } from '../control/test/scene.ts'
import { volumeWarnings } from '../overview/health.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

async function start(...sites: string[]): Promise<void> {
  scene = await VolumeScene.start(sites)
  scene.cluster.api.registry.admission.add(defaultClass)
  await scene.of(storageclasses).create(structuredClone(localPathClass))
  await scene.patch(namespaces, 'shop', { metadata: { labels: bindingLabels('a') } })
  await scene.pass(1)
}

const run = (storageClass?: string) => scene.run(storageClass, ['data'], { nodeSelector: { [siteLabel]: 'a' } })
const isFolder = async () => becomesFolder(await scene.of(persistentvolumeclaims).get('data'))
const warnings = async () => volumeWarnings(await scene.volume(), [], () => ({})).map(({ code }) => code)

async function change(node: string, patch: object): Promise<void> {
  await scene.patch(nodes, node, patch)
  await scene.pass(15)
}
const moveTo = (node: string, site: string) => change(node, { metadata: { labels: { [siteLabel]: site } } })
const publish = (node: string, modes: string[] | null, freeBytes = 2 ** 34) =>
  change(node, {
    metadata: { annotations: { [volumeSupportAnnotation]: modes && JSON.stringify({ modes, freeBytes }) } },
  })

test('a default PVC waits for the first server, and misses its replica only once there was a second', async () => {
  await start('b', 'b')
  await publish('node-0', ['copied'])
  await publish('node-1', [])
  await run()
  await moveTo('node-0', 'a')
  expect([await scene.podNode(), await warnings()]).toEqual(['node-0', []])
  for (const site of ['a', 'b', 'a']) {
    await moveTo('node-1', site)
    expect(await warnings()).toEqual(['volume-without-copy'])
  }
  await publish('node-1', ['copied'])
  expect([(await scene.volume()).status.copies, await warnings()]).toEqual([['node-1'], ['volume-not-mirrored']])
})

test.each<[string[], string]>([
  [[], 'node-0 does not support replicated volumes'],
  [['copied'], 'need 1536Mi, and node-0 has room for 1024Mi'],
])('it becomes a folder once its small server has reported the modes %j', async (modes, reason) => {
  await start('a', 'b')
  await publish('node-0', null)
  await run()
  expect(await isFolder()).toBe(false)
  await publish('node-0', modes, 2 ** 30)
  expect<unknown>([await isFolder(), await scene.volume()]).toEqual([true, undefined])
  expect(await scene.events()).toMatch(new RegExp(`NotProtected: .*${reason}`))
})

test('it goes to the server that can replicate it, and waits while that server is cordoned', async () => {
  await start('a', 'a')
  await publish('node-0', [])
  await change('node-1', { spec: { unschedulable: true } })
  await run()
  await change('node-1', { spec: { unschedulable: false } })
  expect([await isFolder(), await scene.podNode()]).toEqual([false, 'node-1'])
})

test('a PVC that names the class never becomes a folder', async () => {
  await start('a')
  await publish('node-0', [])
  await run('skein-protected')
  expect(await isFolder()).toBe(false)
  expect(await scene.events()).toContain('No server of the site a supports')
})
