import { afterEach, expect, test } from 'bun:test'
import { defaultClass } from '../../../../../api/admission/default-class.ts'
import { bindingLabels, siteLabel } from '../../../../../api/object/site.ts'
import { volumeSupportAnnotation } from '../../../../../api/object/volume-kind.ts'
import { namespaces, nodes, storageclasses } from '../../../../../api/schema/generated/resources.ts'
import { defaultClassAnnotation } from '../../../../control/object/volume-match.ts'
import { localPathClass } from '../../../../worker/volume/local-path/provisioner.ts'
import { VolumeScene } from '../control/test/scene.ts'
import { volumeWarnings } from '../overview/health.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

async function start(...sites: string[]): Promise<void> {
  scene = await VolumeScene.start(sites)
  scene.cluster.api.registry.admission.add(defaultClass)
  await scene.of(storageclasses).create(structuredClone(localPathClass))
  await scene.pass(1)
}

const run = () => scene.run(undefined, ['data'], { nodeSelector: { [siteLabel]: 'a' } })
const marked = (name: string) => ({ metadata: { name, annotations: { [defaultClassAnnotation]: 'true' } } })
const defaults = async () =>
  (await scene.of(storageclasses).list()).items.flatMap(({ metadata }) =>
    metadata!.annotations?.[defaultClassAnnotation] === 'true' ? metadata!.name! : [],
  )
const warnings = async () => volumeWarnings(await scene.volume(), [], () => ({})).map(({ code }) => code)

async function change(node: string, patch: object): Promise<void> {
  await scene.patch(nodes, node, patch)
  await scene.pass(15)
}
const moveTo = (node: string, site: string) => change(node, { metadata: { labels: { [siteLabel]: site } } })
const publish = (node: string, modes: string[], more = {}) =>
  change(node, {
    metadata: { annotations: { [volumeSupportAnnotation]: JSON.stringify({ modes, freeBytes: 2 ** 34, ...more }) } },
  })

test('a default PVC waits for the first server, and misses its replica only once there was a second', async () => {
  await start('b', 'c')
  await scene.patch(namespaces, 'shop', { metadata: { labels: bindingLabels('a') } })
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

test('the default moves once: when a site has two servers, the upgrade is confirmed, and no other class is the default', async () => {
  await start('a', 'b')
  expect(await defaults()).toEqual(['local-path'])
  scene.isUpgraded = false
  await moveTo('node-1', 'a')
  await scene.of(storageclasses).create({ ...marked('nas'), provisioner: 'example.com/nas' })
  scene.isUpgraded = true
  await scene.pass(3)
  expect(await defaults()).toEqual(['local-path', 'nas'])
  await scene.of(storageclasses).delete('nas')
  await scene.pass(1)
  expect(await defaults()).toEqual(['skein-protected'])
  await scene.patch(storageclasses, 'local-path', marked('local-path'))
  await scene.pass(1)
  expect(await defaults()).toContain('local-path')
})

test.each([{ freeBytes: 0 }, { lacksFilesystem: 'ext4' }])(
  'a default PVC waits for a second server with %j, and says why',
  async (lack) => {
    await start('a', 'a', 'b')
    await publish('node-1', ['copied', 'mirrored'], lack)
    await run()
    expect(await scene.volume()).toBeUndefined()
    expect(await scene.events()).toMatch(
      /WaitForPodScheduled: .*no second server for the volume's mirror.*class local-path/,
    )
    await publish('node-1', ['copied', 'mirrored'])
    expect((await scene.volume()).status.mirror?.state).toBe('current')
  },
)

test('a default PVC with a selector waits and says why, instead of getting an empty folder', async () => {
  await start('a', 'a')
  await scene.addClaim('data', undefined, { selector: { matchLabels: { share: 'photos' } } })
  await scene.pass(5)
  expect(await scene.events()).toContain('ProvisioningFailed: A PVC with a selector binds only to an existing')
})

test('a default PVC prefers the site with two servers, and does not wait for one that is down', async () => {
  await start('b', 'a', 'a')
  await publish('node-2', [])
  scene.cluster.workers.dead.add('node-2')
  await scene.pass(90)
  await scene.run(undefined)
  expect([await scene.podNode(), await warnings()]).toEqual(['node-1', ['volume-without-copy']])
})
