import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { Authorizer } from '../../../../../api/auth/authorizer.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { trailersText } from '../../../../../api/object/trailers.ts'
import {
  persistentvolumeclaims as claims,
  namespaces,
  nodes,
  persistentvolumes,
  services,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import type { ReversalStatus } from '../shared/kinds.ts'
import { claim, claimSpec, namespace, policyPatch, statefulSet, VolumeCluster } from '../test/volume-cluster.ts'

let t: VolumeCluster
let id: string
let to: { revision: number }
beforeEach(async () => {
  t = await VolumeCluster.start()
  await t.create(claims, claim('a'))
  id = await t.volumeOf('a')
  to = { revision: t.cluster.store.revision }
})
afterEach(() => t.stop())

const state = async () => [(await t.of(claims).get('a')).status?.phase, t.data(), t.trash.list().length]
const expectBack = async () => expect(await state()).toEqual(['Bound', [id], 0])
const expectWaiting = async () => expect(await state()).toEqual(['Pending', [], 1])

test('a tenant gets the data of a deleted PVC back, also a second time', async () => {
  const tenant = { authorize: ({ resource }) => ({ allowed: resource !== 'persistentvolumes' }) } as Authorizer
  const { notes } = await t.reverse({ revision: await t.delete(claims, 'a') }, tenant)
  expect(notes.join()).toContain('gets its data back from the trash')
  await expectBack()
  await t.delete(claims, 'a')
  await t.reverse({ to, namespace }, tenant)
  await expectBack()
})

test('a deleted namespace comes back with its data', async () => {
  await t.reverse({ revision: await t.delete(namespaces, namespace) })
  await expectBack()
})

test.each(['on', 'off'])('a new namespace of the same name gets nothing unless it is named (node %s)', async (node) => {
  if (node === 'off') await t.stopProvisioner()
  await t.delete(namespaces, namespace)
  await t.create(namespaces, { metadata: { name: namespace } })
  if (node === 'off') t.startProvisioner()
  await t.settle()
  expect((await t.reverse({ to, namespace })).unfinished?.[0]?.message).toContain('earlier namespace')
  expect(await messageOf(t.undelete({ id }))).toContain('may belong to someone else')
  await expectWaiting()
  await t.undelete({ id, pvc: 'shop/a' })
  await t.settle()
  await expectBack()
})

test('a new PVC that names the volume gets nothing, even if its own deletion is undone', async () => {
  await t.delete(claims, 'a')
  await t.create(claims, { ...claim('a'), spec: { ...claimSpec(), volumeName: id } })
  await expectWaiting()
  await t.reverse({ revision: await t.delete(claims, 'a') })
  await expectWaiting()
})

test('a PVC waits for a node that is off, instead of getting an empty volume', async () => {
  const revision = await t.delete(claims, 'a')
  await t.stopProvisioner()
  expect((await t.reverse({ revision })).unfinished?.[0]?.message).toContain('does not respond (node-0)')
  t.startProvisioner()
  await t.undelete({ id })
  await t.settle()
  await expectBack()
})

test('undo says where the data of a replaced PVC is, and that a purged volume is gone', async () => {
  const revision = await t.delete(claims, 'a')
  await t.create(claims, claim('a'))
  expect((await t.reverse({ revision })).obstacles[0]?.message).toContain(`in the trash, as volume ${id}`)
  expect(await messageOf(t.undelete({ id }))).toContain('another PVC shop/a exists')
  await t.delete(claims, 'a')
  await t.trash.purge(id)
  expect((await t.reverse({ revision })).notes.join()).toContain('is restored without its data')
})

test('an undo works after the node crashed between moving the folder and deleting the PV', async () => {
  const { trash } = t
  await t.stopProvisioner()
  const revision = await t.delete(claims, 'a')
  await trash.add({ volume: id, volumeUid: (await t.of(persistentvolumes).get(id)).metadata.uid })
  await t.reverse({ revision })
  t.startProvisioner()
  await t.settle()
  await expectBack()
})

test('after a scale-down, a restore brings the data back, and an undo says where it is', async () => {
  await t.create(
    statefulsets,
    statefulSet({ replicas: 1, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } }),
  )
  const [volume, revision] = [await t.volumeOf('data-db-0'), t.cluster.store.revision]
  const scaleDown = () => t.patch(statefulsets, 'db', { spec: { replicas: 0 } })
  await scaleDown()
  await t.reverse({ to: { revision }, namespace })
  expect(t.data()).toEqual([id, volume].sort())
  expect((await t.reverse({ revision: await scaleDown() })).notes.join()).toContain(`in the trash, as volume ${volume}`)
})

test('a PV that was deleted before its namespace goes to the trash', async () => {
  await t.delete(persistentvolumes, id)
  await t.reverse({ revision: await t.delete(namespaces, namespace) })
  await expectBack()
})

test('a PVC whose retained PV was deleted waits for the orphaned folder', async () => {
  await t.patch(persistentvolumes, id, policyPatch('Retain'))
  await t.delete(persistentvolumes, id)
  const revision = await t.delete(namespaces, namespace)
  const folder = { name: id, path: '', node: 'node-0', owner: { namespace, name: 'a' } }
  t.orphans = { folders: [{ ...folder, state: 'orphaned' }], images: [] }
  const { unfinished } = await t.reverse({ revision })
  expect(unfinished?.[0]?.message).toContain(`skein volumes manifest ${id} --node node-0`)
  expect(await state()).toEqual(['Pending', [id], 0])
})

test('undo names the last backup of a volume that is gone', async () => {
  const annotations = { 'skein.local/last-backup': '2030-01-31T02:00:00.1Z' }
  await t.patch(persistentvolumes, id, { metadata: { annotations } })
  const revision = await t.delete(claims, 'a')
  await t.trash.purge(id)
  expect((await t.reverse({ revision })).notes.join()).toContain(
    'restore shop/a --replace --as-of 2030-01-31T02:00:00Z',
  )
})

const obstaclesOf = async (revision: number) =>
  (await t.reverse({ revision })).obstacles.map(({ message }) => message).join()

test('undo leads to the data of a namespace that was created again', async () => {
  const revision = await t.delete(namespaces, namespace)
  await t.create(namespaces, { metadata: { name: namespace, labels: { again: 'yes' } } })
  await t.create(claims, claim('a'))
  expect(await obstaclesOf(revision)).toContain(`skein volumes undelete ${id} --pvc shop/a`)
  await t.delete(claims, 'a')
  await t.undelete({ id, pvc: 'shop/a' })
  await t.settle()
  expect(await t.volumeOf('a')).toBe(id)
  expect(await obstaclesOf(revision)).not.toContain('undelete')
})

test('undo leads to the data that went with a StatefulSet that was created again', async () => {
  const retention = { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } }
  await t.create(statefulsets, statefulSet({ replicas: 1, ...retention }))
  const undelete = `run skein volumes undelete ${await t.volumeOf('data-db-0')} --pvc shop/data-db-0`
  const revision = await t.delete(statefulsets, 'db')
  await t.create(statefulsets, statefulSet({ replicas: 1 }))
  expect(await obstaclesOf(revision)).toContain(`(save what was written to it first), and ${undelete}`)
  await t.patch(statefulsets, 'db', { spec: { replicas: 0 } })
  await t.delete(claims, 'data-db-0')
  expect(await obstaclesOf(revision)).toContain(`To get the data back, ${undelete}`)
})

/** As `kubectl replace --force`, whose requests belong to one command. */
async function replaceForcibly(ref: ResourceRef, name: string, object: object): Promise<ReversalStatus> {
  await t.of(ref).delete(name)
  const deletion = t.past.operations.findLast(({ author }) => author.user === 'alice')!.revision
  while ((await t.of(ref).list()).items.length > 0) await new Promise((resolve) => setTimeout(resolve, 100))
  const revisions = [deletion, await t.create(ref, object)]
  for (const operation of t.past.operations)
    if (revisions.includes(operation.revision)) operation.message += trailersText({ session: 'replace' })
  return t.reverse({ revision: deletion, command: true })
}

test('the undo of a forced replacement leads to the data, and keeps the new address of a Service', async () => {
  const { obstacles } = await replaceForcibly(claims, 'a', claim('a'))
  expect(obstacles[0]?.message).toContain(`skein volumes undelete ${id} --pvc shop/a`)
  const service = (port: number, clusterIP: string) => ({
    metadata: { name: 'db' },
    spec: { clusterIP, ports: [{ port }] },
  })
  await t.create(services, service(80, '10.43.0.80'))
  expect((await replaceForcibly(services, 'db', service(81, '10.43.0.81'))).obstacles).toEqual([])
  expect((await t.of(services).get('db')).spec).toMatchObject(service(80, '10.43.0.81').spec)
})

test('an exported PVC that is replaced by force waits, and the undo returns its data and its backup record', async () => {
  const annotations = { 'skein.local/last-backup': '2030-01-31T02:00:00Z', 'skein.local/last-backup-id': '1/ab' }
  await t.patch(persistentvolumes, id, { metadata: { annotations } })
  const exported = async () => {
    const { metadata, spec } = await t.of(claims).get('a')
    return { metadata: { name: 'a', annotations: metadata.annotations }, spec }
  }
  const [saved, revision] = [await exported(), await t.delete(claims, 'a')]
  await t.create(claims, saved)
  await expectWaiting()
  expect(await t.health()).toEqual([expect.stringContaining(`skein undo ${revision}`)])
  await t.reverse({ revision })
  await expectBack()
  expect((await t.of(persistentvolumes).get(id)).metadata.annotations).toMatchObject(annotations)
  expect((await replaceForcibly(claims, 'a', await exported())).obstacles).toEqual([])
  await expectBack()
})

test('a PVC waits for the trash of a removed node', async () => {
  const revision = await t.delete(claims, 'a')
  await t.delete(nodes, 'node-0')
  t.isRemoved = true
  expect((await t.reverse({ revision })).unfinished?.[0]?.message).toContain('in the trash of the removed node node-0')
  await expectWaiting()
})
