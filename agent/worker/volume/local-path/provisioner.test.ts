import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../../../api/local/local-api.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import {
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
} from '../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeStatus } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../api/schema/generated/types/meta-v1.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { testAsRoot } from '../../../../test/lab/as-root.ts'
import { until } from '../../../../test/lab/until.ts'
import { linesOf } from '../../../../test/lab/warning-lines.ts'
import { folderWarnings } from './folder-report.ts'
import { LocalPathProvisioner, localPathClass, localPathProvisioner, volumeFor } from './provisioner.ts'
import { isScratch } from './scratch.ts'

let directory: string
let api: LocalApi
let client: Client
let provisioner: LocalPathProvisioner

beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), 'skein-local-path-'))
  api = await startLocalApi({
    store: new MemoryStore({ clock: systemClock }),
    clock: systemClock,
    log: silentLogger,
    peer: 'p',
  })
  client = api.client('system:masters')
  await client
    .resource(namespaces)
    .create({ metadata: { name: 'default' } })
    .catch(() => {})
  await client.resource(storageclasses).create(localPathClass)
  provisioner = new LocalPathProvisioner(client, 'one', directory, silentLogger)
  provisioner.start()
})

afterEach(async () => {
  await provisioner.stop()
  await api.stop()
  rmSync(directory, { recursive: true })
})

const createClaim = (name: string, node: string, ownerReferences?: ObjectMeta['ownerReferences']) =>
  client.resource(persistentvolumeclaims, 'default').create({
    metadata: {
      name,
      ownerReferences,
      annotations: {
        'volume.kubernetes.io/storage-provisioner': localPathProvisioner,
        'volume.kubernetes.io/selected-node': node,
      },
    },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'local-path',
      resources: { requests: { storage: '1Gi' } },
    },
  })

const volumeWhen = async (name: string, condition: (exists: boolean) => boolean) => {
  for await (const event of client.resource(persistentvolumes).watch()) {
    if (event.type === 'BOOKMARK' || event.object.metadata?.name !== name) continue
    if (condition(event.type !== 'DELETED')) return event.object
  }
  throw new Error(`no volume ${name}`)
}

test('a claim for this node gets a folder and a volume, which go when it is released', async () => {
  await createClaim('other', 'two')
  const claim = await createClaim('data', 'one')
  const name = `pvc-${claim.metadata!.uid}`
  const volume = await volumeWhen(name, (exists) => exists)
  expect(volume.spec).toMatchObject({
    capacity: { storage: '1Gi' },
    claimRef: { name: 'data', namespace: 'default', uid: claim.metadata!.uid },
    local: { path: join(directory, name) },
    persistentVolumeReclaimPolicy: 'Delete',
  })
  expect(existsSync(join(directory, name))).toBe(true)
  expect((await client.resource(persistentvolumes).list()).items.length).toBe(1)
  await setStatus(name, { phase: 'Released' })
  await until('its folder is gone', () => !existsSync(join(directory, name)))
})

test('a scratch volume skips the trash, unless its PVC was detached from the pod', async () => {
  const owners = [{ apiVersion: 'v1', kind: 'Pod', name: 'job', uid: '1', controller: true }]
  const claims = [await createClaim('job-scratch', 'one', owners), await createClaim('job-kept', 'one', owners)]
  const [scratch = '', kept = ''] = claims.map(({ metadata }) => `pvc-${metadata!.uid}`)
  for (const name of [scratch, kept]) {
    await volumeWhen(name, (exists) => exists)
    writeFileSync(join(directory, name, 'file'), 'x')
  }
  const detached = { metadata: { ownerReferences: null }, spec: { volumeName: kept } }
  await client.resource(persistentvolumeclaims, 'default').patch('job-kept', detached, { type: 'merge' })
  await until('its mark is gone', async () => !isScratch(await volumes().get(kept)))
  for (const name of [scratch, kept]) await setStatus(name, { phase: 'Released' })
  await until('both PVs are gone', async () => (await volumes().list()).items.length === 0)
  expect([existsSync(join(directory, scratch)), provisioner.trash.list().map(({ id }) => id)]).toEqual([false, [kept]])
})

/** What is decided while the node is off; the provisioner then starts as after a reboot. */
const whileOff = async (decide: (name: string) => Promise<unknown>) => {
  const claim = await createClaim('data', 'one')
  const name = `pvc-${claim.metadata!.uid}`
  await volumeWhen(name, (exists) => exists)
  await provisioner.stop()
  writeFileSync(join(directory, name, 'file'), 'x')
  await setStatus(name, { phase: 'Bound' })
  await decide(name)
  provisioner = new LocalPathProvisioner(client, 'one', directory, silentLogger)
  provisioner.start()
  return name
}
const volumes = () => client.resource(persistentvolumes)
const setStatus = (name: string, status: PersistentVolumeStatus) =>
  volumes().patch(name, { status }, { type: 'merge' }, 'status')
const deleteClaim = () => client.resource(persistentvolumeclaims, 'default').delete('data')
/** The provisioner does one thing at a time: this one last. */
const workedOnAll = async () => {
  const last = await createClaim('last', 'one')
  await volumeWhen(`pvc-${last.metadata!.uid}`, (exists) => exists)
}
const isGone = async (name: string) => (await volumes().list()).items.every(({ metadata }) => metadata?.name !== name)

test('a claim and its volume that are deleted while the node is off take their data along once it is back', async () => {
  const name = await whileOff(async (volume) => {
    await deleteClaim()
    await volumes().delete(volume)
    await setStatus(volume, { phase: 'Released' })
  })
  await until('the folder is gone', () => !existsSync(join(directory, name)))
  await until('the volume is gone', () => isGone(name))
})

test('data whose policy became Retain while the node was off stays', async () => {
  const name = await whileOff(async (volume) => {
    await volumes().patch(volume, { spec: { persistentVolumeReclaimPolicy: 'Retain' } }, { type: 'merge' })
    await deleteClaim()
    await volumes().delete(volume)
  })
  await until('the volume is gone', () => isGone(name))
  expect(readdirSync(join(directory, name))).toEqual(['file'])
})

test('a deleted PV keeps its folder until it is released, even without its PVC', async () => {
  const name = await whileOff(async (volume) => {
    await volumes().delete(volume)
    await deleteClaim()
    await client
      .resource(persistentvolumeclaims, 'default')
      .patch('data', { metadata: { finalizers: null } }, { type: 'merge' })
      .catch(ignoreNotFound)
  })
  await workedOnAll()
  expect(readdirSync(join(directory, name))).toEqual(['file'])
  await setStatus(name, { phase: 'Released' })
  await until('the folder is gone', () => !existsSync(join(directory, name)))
})

/** A volume object whose claim is not there, and a folder of its name with a file. */
const createLeft = async (node: string, status: PersistentVolumeStatus) => {
  const name = 'pvc-former'
  mkdirSync(join(directory, name))
  writeFileSync(join(directory, name, 'file'), 'x')
  const claim = {
    metadata: { name: 'data', namespace: 'default', uid: 'former' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }
  await volumes().create(volumeFor(claim, node, join(directory, name), 'Delete'))
  await setStatus(name, status)
  return name
}

test('what another node made at the same path is left to that node, object and all', async () => {
  const name = await createLeft('two', { phase: 'Released' })
  await workedOnAll()
  expect(readdirSync(join(directory, name))).toEqual(['file'])
  expect((await volumes().get(name)).metadata).not.toHaveProperty('deletionTimestamp')
})

test('a volume made again from a saved file keeps its data when it names a claim that it never had', async () => {
  const name = await createLeft('one', { phase: 'Released', reason: 'NeverBound' })
  await workedOnAll()
  expect(readdirSync(join(directory, name))).toEqual(['file'])
  await volumes().delete(name)
  await until('the volume is gone', () => isGone(name))
  expect(readdirSync(join(directory, name))).toEqual(['file'])
})

test('a folder in which another volume lies too stays when the first one goes', async () => {
  const name = await createLeft('one', { phase: 'Bound' })
  const { spec } = await volumes().get(name)
  const local = { path: join(directory, name, 'photos') }
  await volumes().create({ metadata: { name: 'photos' }, spec: { ...spec, local, claimRef: undefined } })
  await setStatus(name, { phase: 'Released' })
  await until('the first one is gone', () => isGone(name))
  expect(readdirSync(join(directory, name))).toEqual(['file'])
})

test('a folder that two PVs share is listed under its own', async () => {
  const name = await createLeft('one', { phase: 'Bound' })
  const { spec } = await volumes().get(name)
  await volumes().create({ metadata: { name: 'shop' }, spec: { ...spec, claimRef: undefined } })
  await workedOnAll()
  expect(provisioner.folders().find((folder) => folder.name === name)?.volume).toBe(name)
})

testAsRoot('a folder that outlives its PV says whose it was, is reported, and stays', async () => {
  const name = await whileOff(async (volume) => {
    await deleteClaim()
    await volumes().patch(volume, { metadata: { finalizers: null } }, { type: 'merge' })
    await volumes().delete(volume)
    await volumes()
      .patch(volume, { metadata: { finalizers: null } }, { type: 'merge' })
      .catch(() => {})
  })
  await workedOnAll()
  await until('it is reported', () => linesOf(folderWarnings(provisioner.folders())).length > 0)
  expect(linesOf(folderWarnings(provisioner.folders()))).toEqual([
    expect.stringContaining(`: ${name} (PVC default/data). To get one back`),
  ])
  expect(readdirSync(join(directory, name))).toEqual(['file'])
})

testAsRoot(
  'a folder of an earlier release gets its label, and a missing one is reported as a disk to check',
  async () => {
    const name = await createLeft('one', { phase: 'Bound' })
    await until('it is labelled', () => provisioner.folders()[0]?.owner?.name === 'data')
    expect(linesOf(folderWarnings(provisioner.folders()))).toEqual([])
    rmSync(join(directory, name), { recursive: true })
    await until('it is reported', () => linesOf(folderWarnings(provisioner.folders())).length > 0)
    expect(linesOf(folderWarnings(provisioner.folders()))).toEqual([
      expect.stringContaining('Check that the disk is mounted'),
    ])
  },
)
