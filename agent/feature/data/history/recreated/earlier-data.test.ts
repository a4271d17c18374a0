import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { ApiObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { classChosenAnnotation } from '../../../../../api/object/site.ts'
import { createObject } from '../../../../../api/resource/write/write.ts'
import {
  persistentvolumeclaims as claims,
  deployments,
  namespaces,
  persistentvolumes,
  pods,
  secrets,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import { manifestFor } from '../../../../worker/volume/local-path/folder-manifest.ts'
import { keyOf, volumeResource } from '../model/stored-object.ts'
import {
  claim,
  claimSpec,
  imagePatch,
  namespace,
  statefulSet,
  VolumeCluster,
  workload,
} from '../test/volume-cluster.ts'

const name = 'data-db-0'
const node = 'node-0'
let t: VolumeCluster
beforeEach(async () => {
  t = await VolumeCluster.start()
})
afterEach(() => t.stop())

const phase = async () => (await t.of(claims).get(name)).status?.phase
const install = () => t.create(statefulsets, statefulSet({ replicas: 1 }))

/** Returns the warnings that kubectl would print. */
async function apply(ref: ResourceRef, object: object): Promise<string[]> {
  const { registry } = t.cluster.api
  const warnings: string[] = []
  const context = { user: { name: 'ann', groups: [] }, warn: (text: string) => void warnings.push(text) }
  const typed = { apiVersion: [ref.group, ref.version].filter(Boolean).join('/'), kind: ref.kind, ...object }
  await createObject(registry, { definition: registry.definitionOf(ref), namespace, context }, () => typed as ApiObject)
  await t.settle()
  return warnings
}

test('a person who tears down and applies again is not blocked, but kubectl and health name the trash', async () => {
  const applyAll = async () => [
    ...(await apply(statefulsets, statefulSet({ replicas: 1 }))),
    ...(await apply(claims, claim('a'))),
  ]
  expect(await applyAll()).toEqual([])
  const volumes = [await t.volumeOf(name), await t.volumeOf('a')]
  await t.delete(namespaces, namespace)
  await t.create(namespaces, { metadata: { name: namespace } })
  const commands = [name, 'a'].map((pvc, at) =>
    expect.stringContaining(`skein volumes undelete ${volumes[at]} --pvc shop/${pvc} --node ${node}`),
  )
  expect([await applyAll(), await phase()]).toEqual([commands, 'Bound'])
  expect((await t.health()).sort().reverse()).toEqual(commands)
  await t.trash.purge(volumes[0]!)
  await t.delete(claims, 'a')
  await t.undelete({ id: volumes[1]!, pvc: 'shop/a' })
  await t.settle()
  // The interim volume of the second PVC is in the trash now, and health does not advise another swap.
  expect([t.trash.list().length, await t.health()]).toEqual([1, []])
})

test.each([
  ['skein.local/awaits-undo', '7'],
  ['skein.local/awaits-orphan', 'folder/node-0/pvc-of-another-namespace'],
])('a tenant cannot make health recommend a command with %s', async (mark, value) => {
  const warnings = await apply(claims, claim('a', undefined, { annotations: { [mark]: value } }))
  expect([warnings, await t.health()]).toEqual([[`the annotation ${mark} is ignored, because only Skein sets it`], []])
})

function forgetFolder(): Parameters<typeof manifestFor> {
  const folder = { name: 'pvc-forgotten', path: '/data/pvc-forgotten', owner: { namespace, name } }
  t.orphans = { folders: [{ ...folder, node, state: 'orphaned' }], images: [] }
  return [folder, folder.owner, node]
}

test('a PVC that the restored backup lacks waits for its orphaned folder, also after a reinstallation', async () => {
  const [volume] = manifestFor(...forgetFolder())
  await install()
  await t.delete(namespaces, namespace)
  await t.create(namespaces, { metadata: { name: namespace } })
  await install()
  expect([await phase(), t.data()]).toEqual(['Pending', []])
  expect(await t.health()).toEqual([expect.stringContaining(`skein volumes manifest pvc-forgotten --node ${node}`)])
  await t.create(persistentvolumes, volume)
  expect([await phase(), await t.volumeOf(name), await t.health()]).toEqual(['Bound', 'pvc-forgotten', []])
})

test("it waits for the primary's image rather than a copy or a folder, and deleting the PVC starts empty", async () => {
  forgetFolder()
  const image = { node, role: 'orphan', pvc: `${namespace}/${name}`, epoch: 1, capacityBytes: 1 } as const
  t.orphans!.images = [
    { ...image, volume: 'copy' },
    { ...image, volume: 'newest', wasPrimary: true },
    { ...image, volume: 'other', epoch: 9, pvc: 'other/data' },
  ]
  await install()
  expect(await t.health()).toEqual([expect.stringContaining(`--from-orphan newest --to ${name} --node ${node}`)])
  await t.delete(claims, name)
  expect([await phase(), await t.health()]).toEqual(['Bound', []])
})

test.each([
  ['one:2', 1],
  ['another', 0],
])('a StatefulSet of another name and selector with the image %s causes %d warnings', async (image, count) => {
  await install()
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claimSpec() }]
  await t.create(statefulsets, workload('orders', { replicas: 1, volumeClaimTemplates }))
  await t.patch(statefulsets, 'orders', imagePatch(image))
  expect(await t.health()).toEqual([])
  const revision = await t.delete(statefulsets, 'db')
  const line = expect.stringContaining(`PVC ${name}: bring db back with skein undo ${revision}`)
  expect(await t.health()).toEqual(Array(count).fill(line))
  await t.reverse({ revision })
  expect(await t.health()).toEqual([])
})

test.each([true, false])(
  'a re-created local-path PVC counts as chosen unless it was converted: %p',
  async (wasConverted) => {
    const chosen = () => claim('a', undefined, { annotations: { [classChosenAnnotation]: 'true' } })
    await t.create(claims, claim('a'))
    const changes = [{ key: keyOf(volumeResource, '', await t.volumeOf('a')), value: null }]
    if (wasConverted) t.past.operations.push({ ...t.past.operations.at(-1)!, changes })
    await t.delete(claims, 'a')
    expect((await apply(claims, chosen())).join().includes('run skein volumes convert shop/a')).toBe(wasConverted)
    expect(classChosenAnnotation in ((await t.of(claims).get('a')).metadata.annotations ?? {})).toBe(!wasConverted)
  },
)

test.each(['is undone', 'stands', 'is followed by a new PVC'])(
  'a volume stays out of the trash while a pod uses it, if a deletion without the finalizer %s',
  async (what) => {
    await t.create(claims, claim('a'))
    await t.create(deployments, workload('web', {}, { persistentVolumeClaim: { claimName: 'a' } }))
    const [volume, pod] = [await t.volumeOf('a'), (await t.of(pods).list()).items[0]!.metadata.name!]
    const revision = await t.delete(claims, 'a')
    await t.patch(claims, 'a', { metadata: { finalizers: null } })
    if (what === 'is followed by a new PVC') await t.create(claims, claim('a'))
    expect([t.data().includes(volume), t.trash.list()]).toEqual([true, []])
    expect((await t.health())[0]).toContain(`skein undo ${revision}, or give it up with kubectl delete pod ${pod}`)
    if (what === 'is undone') {
      await t.reverse({ revision })
      const { spec, status } = await t.of(claims).get('a')
      expect([spec!.volumeName, status!.phase, t.data()]).toEqual([volume, 'Bound', [volume]])
    } else {
      await t.delete(pods, pod)
      expect(t.trash.list()).toMatchObject([{ volume }])
    }
    expect((await t.health()).join()).not.toContain('still uses')
  },
)

test('health names the command for a retained PV, and afterwards does not advise to swap back', async () => {
  await t.create(claims, claim('a', 'kept'))
  const volume = await t.volumeOf('a')
  await t.delete(claims, 'a')
  await t.create(claims, claim('a', 'kept'))
  const patch = { spec: { claimRef: { uid: null } } }
  expect(await t.health()).toEqual([
    expect.stringContaining(`kubectl patch pv ${volume} -p '${JSON.stringify(patch)}'`),
  ])
  await t.delete(claims, 'a')
  await t.patch(persistentvolumes, volume, patch)
  await t.create(claims, { metadata: { name: 'a' }, spec: claimSpec('kept') })
  expect([await t.volumeOf('a'), await t.health()]).toEqual([volume, []])
})

test.each([
  ['pending-upgrade', 'pending-rollback', 'Pending'],
  ['pending-upgrade', 'pending-install', 'Bound'],
  ['uninstalling', 'pending-upgrade', 'Bound'],
])('a PVC that Helm deletes while %s and creates again while %s is %s', async (deleting, creating, expected) => {
  const annotations = { 'meta.helm.sh/release-name': 'db', 'volume.kubernetes.io/selected-node': node }
  async function helm(version: number, status: string, change: () => Promise<number>): Promise<number> {
    const metadata = { name: `sh.helm.release.v1.db.v${version}`, labels: { status, version: String(version) } }
    await t.create(secrets, { metadata, type: 'helm.sh/release.v1' })
    const revision = await change()
    await t.patch(secrets, metadata.name, { metadata: { labels: { status: 'deployed' } } })
    return revision
  }
  const create = () => t.create(claims, claim(name, undefined, { annotations }))
  await create()
  const volume = await t.volumeOf(name)
  const revision = await helm(2, deleting, () => t.delete(claims, name))
  const risks = deleting === 'uninstalling' ? [] : [expect.stringContaining(`and then run skein undo ${revision}`)]
  expect(await t.health()).toEqual(risks)
  await helm(3, creating, create)
  expect(await phase()).toBe(expected)
  if (expected === 'Bound') return
  await t.reverse({ revision })
  expect([await phase(), t.data(), await t.health()]).toEqual(['Bound', [volume], []])
})
