import { afterEach, expect, test } from 'bun:test'
import { siteLabel } from '../../../../../api/object/site.ts'
import { replicatedVolumes, volumeSupportAnnotation } from '../../../../../api/object/volume-kind.ts'
import {
  customresourcedefinitions,
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../api/schema/generated/resources.ts'
import { prepareForVolumes } from './prepare.ts'
import { gibibyte, VolumeScene } from './test/scene.ts'

let scene: VolumeScene
afterEach(() => scene.stop())

test('the first PVC installs the CRD, and gets a volume that can grow', async () => {
  scene = await VolumeScene.start()
  expect((await scene.of(customresourcedefinitions).list()).items).toEqual([])
  await scene.run('copied')
  expect(await scene.podNode()).toBe('node-0')
  expect((await scene.volume()).status).toEqual({
    epoch: 1,
    primary: 'node-0',
    copies: ['node-1'],
    populated: true,
    capacityBytes: gibibyte,
  })

  await scene.setRoom('node-1', 1)
  await scene.patch(persistentvolumeclaims, 'data', { spec: { resources: { requests: { storage: '3Gi' } } } })
  await scene.pass(3)
  expect(await scene.events()).toContain('needs 2560Mi more on node-1')
  await scene.setRoom('node-1', 10)
  await scene.pass(3)
  const { status, spec } = await scene.of(persistentvolumeclaims).get('data')
  expect(status?.capacity).toEqual({ storage: '3Gi' })
  expect(status?.conditions?.map(({ type }) => type)).not.toContain('Resizing')
  expect((await scene.of(persistentvolumes).get(spec!.volumeName!)).spec?.capacity).toEqual({ storage: '3Gi' })

  const idle = await scene.volume()
  await scene.cluster.changeLeader()
  await scene.pass(30)
  expect(await scene.volume()).toEqual(idle)
})

test('a pod goes where all its new volumes fit, and begins again if that node dies first', async () => {
  scene = await VolumeScene.start()
  await scene.setRoom('node-0', 2)
  scene.isStalled = true
  await scene.run('copied', ['data', 'log'])
  expect((await scene.volume()).status.primary).toBe('node-1')
  scene.cluster.workers.dead.add('node-1')
  scene.isStalled = false
  await scene.pass(90)
  expect(await scene.podNode()).toBe('node-2')
})

test('PVCs that cannot be served stay Pending and say why', async () => {
  scene = await VolumeScene.start()
  await scene.addClass('now', {}, { volumeBindingMode: 'Immediate' })
  await prepareForVolumes(scene.cluster.client, 'now')
  await scene.addClass('typo', { evry: '1m' })
  await scene.addClaim('fine', 'now')
  await scene.addClaim('block', 'now', { volumeMode: 'Block' })
  await scene.addClaim('huge', 'now', { resources: { requests: { storage: '1Ti' } } })
  await scene.addClaim('clone', 'now', { dataSource: { kind: 'PersistentVolumeClaim', name: 'absent' } })
  await scene.addClaim('typo', 'typo')
  await scene.pass(10)
  expect((await scene.of(replicatedVolumes).list()).items.map(({ spec }) => spec.claim.name)).toEqual(['fine'])
  for (const text of ['block volumes', 'free: see skein check', 'absent', 'parameters[evry]: unknown'])
    expect(await scene.events()).toContain(text)
})

test.each([
  [['copied', 'mirrored'], { spec: { prefersMirror: true }, status: { copies: [], mirror: { peer: 'node-1' } } }],
  [['copied'], { spec: { mode: 'copied', policy: { everySeconds: 10 } }, status: { copies: ['node-1'] } }],
])(
  'a protected volume starts at once, and gets its replica when the neighbour publishes its modes %j',
  async (modes, expected) => {
    scene = await VolumeScene.start(['a', 'a'])
    const publish = (text: string | null) =>
      scene.patch(nodes, 'node-1', { metadata: { annotations: { [volumeSupportAnnotation]: text } } })
    await publish(null)
    await scene.run('skein-protected')
    expect(await scene.podNode()).toBe('node-0')
    await publish(JSON.stringify({ modes, freeBytes: 9 * gibibyte }))
    await scene.pass(10)
    expect(await scene.volume()).toMatchObject(expected)
    expect((await scene.volume()).spec.policy.failover).toBe('auto')
    expect(await scene.events()).not.toContain('NotMirrored')
  },
)

test('a protected volume is not mirrored to a server that encrypts its traffic on the LAN', async () => {
  scene = await VolumeScene.start(['a', 'a'])
  await scene.patch(nodes, 'node-1', { metadata: { annotations: { 'skein.local/shared-flags': 'encrypt=always' } } })
  await scene.run('skein-protected')
  await scene.pass(10)
  expect((await scene.volume()).status.mirror).toBeUndefined()
  expect(await scene.events()).toContain('node-1 runs with --encrypt always')
})

test("a PVC that is too large for its site's disks gets an event with the sizes", async () => {
  scene = await VolumeScene.start()
  await scene.patch(namespaces, 'shop', { metadata: { labels: { [siteLabel]: 'a' } } })
  for (const node of ['node-0', 'node-1']) await scene.setRoom(node, 9)
  await scene.addClaim('data', 'skein-protected', { resources: { requests: { storage: '8Gi' } } })
  await scene.pass(10)
  expect(await scene.events()).toContain('needs 10496Mi on each server, and those of the site a have at most 9Gi')
})
