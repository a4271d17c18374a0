import { afterEach, beforeEach, expect, test } from 'bun:test'
import type { Authorizer } from '../../../../../api/auth/authorizer.ts'
import {
  persistentvolumeclaims as claims,
  configmaps,
  customresourcedefinitions,
  deployments,
  horizontalpodautoscalers,
  jobs,
  namespaces,
  pods,
  statefulsets,
  persistentvolumes as volumes,
} from '../../../../../api/schema/generated/resources.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import type { ReversalSpec } from '../shared/kinds.ts'
import {
  claim,
  ephemeralVolume,
  imagePatch,
  namespace,
  operatorFinalizer,
  policyPatch,
  referenceTo,
  statefulSet,
  VolumeCluster,
  workload,
} from '../test/volume-cluster.ts'

let t: VolumeCluster
beforeEach(async () => {
  t = await VolumeCluster.start()
})
afterEach(() => t.stop())

const now = () => ({ revision: t.cluster.store.revision })
const obstacles = async (spec: ReversalSpec) => JSON.stringify((await t.reverse(spec)).obstacles)
const scaledAway = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } }
const policyOf = async (volume: string) => (await t.of(volumes).get(volume)).spec!.persistentVolumeReclaimPolicy

/** The reversal is refused, and rightly: with --discard-data the controllers do delete data. */
async function expectNeedsDiscard(spec: ReversalSpec): Promise<void> {
  const data = t.data()
  expect(await obstacles(spec)).toContain('--discard-data')
  expect(t.data()).toEqual(data)
  expect(await obstacles({ ...spec, discardData: true })).toBe('[]')
  expect(t.data()).not.toEqual(expect.arrayContaining(data))
}

/** PVC `a`, which a Deployment uses. Returns the name of its volume. */
async function claimInUse(): Promise<string> {
  await t.create(claims, claim('a'))
  await t.create(deployments, workload('web', {}, { persistentVolumeClaim: { claimName: 'a' } }))
  return t.volumeOf('a')
}

test('an owner reference comes back with the new uid of its owner, and not while the owner is gone', async () => {
  await t.create(configmaps, { metadata: { name: 'x' } })
  const owners = async () => [referenceTo(await t.of(configmaps).get('x'))]
  await t.create(claims, claim('a', undefined, { ownerReferences: await owners() }))
  const data = t.data()
  const disowned = await t.patch(claims, 'a', { metadata: { ownerReferences: null } })
  const deleted = await t.delete(configmaps, 'x')
  expect(await obstacles({ revision: disowned })).toContain('its owner ConfigMap x was deleted since')
  await t.reverse({ revision: deleted })
  await t.reverse({ revision: disowned })
  expect(t.data()).toEqual(data)
  expect((await t.of(claims).get('a')).metadata.ownerReferences).toEqual((await owners()) as never)
})

test('the policy Delete does not come back to the volume of a Terminating PVC', async () => {
  const volume = await claimInUse()
  await t.delete(claims, 'a')
  const revision = await t.patch(volumes, volume, policyPatch('Retain'))
  expect(await obstacles({ revision })).toContain(`would delete a volume's data (persistentvolumes ${volume})`)
  expect(await policyOf(volume)).toBe('Retain')
})

test('ordinals, replicas and autoscalers of a StatefulSet that deletes the PVCs it scales away', async () => {
  await t.create(statefulsets, statefulSet({ replicas: 1, ...scaledAway }))
  await expectNeedsDiscard({ revision: await t.patch(statefulsets, 'db', { spec: { ordinals: { start: 5 } } }) })
  await expectNeedsDiscard({ revision: await t.patch(statefulsets, 'db', { spec: { replicas: 2 } }) })
  expect(await obstacles({ revision: await t.patch(statefulsets, 'db', imagePatch('two')) })).toBe('[]')
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db' }
  await t.create(horizontalpodautoscalers, { metadata: { name: 'db' }, spec: { scaleTargetRef, maxReplicas: 1 } })
  const raised = await t.patch(horizontalpodautoscalers, 'db', { spec: { minReplicas: 2, maxReplicas: 2 } })
  await expectNeedsDiscard({ revision: raised })
})

test('a rollout deletes ephemeral volumes; more replicas do not', async () => {
  await t.create(deployments, workload('web', { replicas: 2 }, ephemeralVolume))
  expect(await obstacles({ revision: await t.patch(deployments, 'web', { spec: { replicas: 1 } }) })).toBe('[]')
  await expectNeedsDiscard({ revision: await t.patch(deployments, 'web', imagePatch('two')) })
})

test('a restore keeps a later PVC, and what it deletes comes back with an undo', async () => {
  const to = now()
  await claimInUse()
  await t.create(configmaps, { metadata: { name: 'later' }, data: { colour: 'red' } })
  const data = t.data()
  const { revision, changes } = await t.reverse({ to, namespace })
  expect(changes.map(({ name }) => name).sort()).toEqual(['later', 'web'])
  await t.reverse({ revision })
  expect([t.data(), (await t.of(configmaps).get('later')).data]).toEqual([data, { colour: 'red' }])
})

test('a restore keeps later snapshots and objects with finalizers, and their owners', async () => {
  const group = 'snapshot.storage.k8s.io'
  const define = async (kind: string, namespaced: boolean) => {
    const resource = `${kind.toLowerCase()}s`
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
    await t.create(customresourcedefinitions, {
      metadata: { name: `${resource}.${group}`, annotations: { 'api-approved.kubernetes.io': 'unapproved' } },
      spec: {
        group,
        scope: namespaced ? 'Namespaced' : 'Cluster',
        names: { kind, plural: resource },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    })
    return { group, version: 'v1', resource, kind, namespaced }
  }
  const [snapshots, contents] = [await define('VolumeSnapshot', true), await define('VolumeSnapshotContent', false)]
  const to = now()
  for (const name of ['unbound', 'Delete', 'Retain']) {
    await t.create(snapshots, { metadata: { name: name.toLowerCase() } })
    const volumeSnapshotRef = { namespace, name: name.toLowerCase() }
    const spec = { deletionPolicy: name, volumeSnapshotRef }
    if (name !== 'unbound') await t.create(contents, { metadata: { name: name.toLowerCase() }, spec })
  }
  for (const name of ['owner', 'plain']) await t.create(configmaps, { metadata: { name } })
  const ownerReferences = [referenceTo(await t.of(configmaps).get('owner'))]
  const revision = await t.create(configmaps, {
    metadata: { name: 'db', ownerReferences, finalizers: [operatorFinalizer] },
  })
  const { changes, notes } = await t.reverse({ to, namespace })
  expect(changes.map(({ name }) => name).sort()).toEqual(['plain', 'retain'])
  expect(notes.filter((note) => note.includes('was created later, and is kept'))).toHaveLength(4)
  await expectNeedsDiscard({ revision })
})

test('the volume of a Terminating PVC is retained first, and a second undo binds it again', async () => {
  const volume = await claimInUse()
  const revision = await t.delete(claims, 'a')
  const first = await t.reverse({ revision })
  expect(first.changes).toMatchObject([{ name: volume }])
  expect(first.unfinished).toMatchObject([
    { name: 'a', message: expect.stringContaining(`skein undo ${revision} again`) },
  ])
  const { digest } = await t.reverse({ last: true }, undefined, true)
  expect(await obstacles({ last: true, digest })).toContain(`Volume ${volume} keeps the data`)
  await t.patch(deployments, 'web', { spec: { replicas: 0 } })
  expect((await t.reverse({ revision })).unfinished).toBeUndefined()
  expect([await t.volumeOf('a'), t.data()]).toEqual([volume, [volume]])
})

test('a user who may not retain the volume is not told to wait', async () => {
  await claimInUse()
  const tenant = { authorize: ({ resource }) => ({ allowed: resource !== 'persistentvolumes' }) } as Authorizer
  const status = await t.reverse({ revision: await t.delete(claims, 'a') }, tenant)
  expect(status.obstacles).toMatchObject([{ message: expect.stringContaining('Keep the pods that use it running') }])
})

test('the volumes of a Terminating namespace are retained first', async () => {
  const volume = await claimInUse()
  t.cluster.workers.dead.add('node-0')
  const to = now()
  await t.delete(namespaces, namespace)
  expect((await t.reverse({ to, namespace })).unfinished).toMatchObject([{ resource: 'namespaces' }])
  t.cluster.workers.revive('node-0')
  await t.settle()
  expect(await obstacles({ to, namespace })).toBe('[]')
  expect([await t.volumeOf('a'), t.data()]).toEqual([volume, [volume]])
})

test('an undo that stops the last pod of a Terminating PVC retains the volume', async () => {
  const volume = await claimInUse()
  await t.patch(deployments, 'web', { spec: { replicas: 0 } })
  const revision = await t.patch(deployments, 'web', { spec: { replicas: 1 } })
  await t.delete(claims, 'a')
  expect((await t.reverse({ revision })).notes.join()).toContain(`${volume} gets the policy Retain`)
  expect([(await t.of(pods).list()).items, t.data()]).toEqual([[], [volume]])
})

test('a volume is not deleted between coming back to its PVC and being bound', async () => {
  await t.create(claims, claim('a'))
  const [volume, to] = [await t.volumeOf('a'), now()]
  await t.patch(volumes, volume, policyPatch('Retain'))
  await t.delete(claims, 'a')
  expect(await obstacles({ to, namespace, objects: ['pvc/a', `pv/${volume}`] })).toBe('[]')
  expect([await t.volumeOf('a'), t.data(), await policyOf(volume)]).toEqual([volume, [volume], 'Retain'])
})

test('a PVC that its StatefulSet created again is not the same, and the advice brings the data back', async () => {
  await t.create(statefulsets, statefulSet({ replicas: 1 }, 'kept'))
  const [volume, to] = [await t.volumeOf('data-db-0'), now()]
  const revision = await t.delete(claims, 'data-db-0')
  await t.delete(pods, 'db-0')
  for (const spec of [{ revision }, { to, namespace }])
    expect(await obstacles(spec)).toContain(`Its data is still in the Released volume ${volume}`)
  await t.patch(statefulsets, 'db', { spec: { replicas: 0 } })
  await t.delete(claims, 'data-db-0')
  await t.reverse({ revision })
  expect(await t.volumeOf('data-db-0')).toBe(volume)
})

test('undo says so when the former volume of a replaced PVC is gone', async () => {
  await t.create(statefulsets, statefulSet({ replicas: 1 }))
  const volume = await t.volumeOf('data-db-0')
  const revision = await t.delete(claims, 'data-db-0')
  await t.delete(pods, 'db-0')
  await t.trash.purge(volume)
  expect(await messageOf(t.reverse({ revision }))).toContain(`its former volume ${volume} is gone`)
})

test('after a scale-down, a restore binds the PVC to its Released volume, and an undo names that volume', async () => {
  const persistentVolumeClaimRetentionPolicy = { whenScaled: 'Delete', whenDeleted: 'Delete' }
  await t.create(statefulsets, statefulSet({ replicas: 2, persistentVolumeClaimRetentionPolicy }, 'kept'))
  const [volume, to] = [await t.volumeOf('data-db-1'), now()]
  const scaleDown = () => t.patch(statefulsets, 'db', { spec: { replicas: 1 } })
  await scaleDown()
  await t.reverse({ to, namespace })
  expect(await t.volumeOf('data-db-1')).toBe(volume)
  expect((await t.reverse({ revision: await scaleDown() })).notes.join()).toContain(`Released volume ${volume}`)
})

test.each(['undo', 'restore'])('%s of a scale-down keeps the PVC of a pod that is still stopping', async (how) => {
  await t.create(statefulsets, statefulSet({ replicas: 1, ...scaledAway }))
  const [volume, to] = [await t.volumeOf('data-db-0'), now()]
  t.cluster.workers.dead.add('node-0')
  const revision = await t.patch(statefulsets, 'db', { spec: { replicas: 0 } })
  expect(await obstacles(how === 'undo' ? { revision } : { to, namespace })).toBe('[]')
  t.cluster.workers.revive('node-0')
  await t.settle()
  expect([await t.volumeOf('data-db-0'), t.data()]).toEqual([volume, [volume]])
})

test('a StatefulSet that was deleted and applied again does not count as undone', async () => {
  const set = statefulSet({ replicas: 1, persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' } }, 'kept')
  await t.create(statefulsets, set)
  const volume = await t.volumeOf('data-db-0')
  const revision = await t.delete(statefulsets, 'db')
  await t.create(statefulsets, set)
  expect(await obstacles({ revision })).toContain(`Its data is still in the Released volume ${volume}`)
})

test('a time to live does not come back to a finished Job that owns a PVC', async () => {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'one' }] } }
  await t.create(jobs, { metadata: { name: 'export' }, spec: { template, suspend: true, ttlSecondsAfterFinished: 1 } })
  await t.create(claims, claim('a', undefined, { ownerReferences: [referenceTo(await t.of(jobs).get('export'))] }))
  const revision = await t.patch(jobs, 'export', { spec: { ttlSecondsAfterFinished: null } })
  await t.patch(jobs, 'export', { spec: { suspend: false } })
  await t.cluster.workers.finish((await t.of(pods).list()).items[0] as never, 'Succeeded')
  await t.settle()
  await expectNeedsDiscard({ revision })
})
