import { afterEach, beforeEach, expect, test } from 'bun:test'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import type { Client } from '../../../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../../../api/local/local-api.ts'
import { rancherProvisioner } from '../../../../api/object/local-path.ts'
import {
  clusterrolebindings,
  clusterroles,
  deployments,
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  storageclasses,
} from '../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../mesh/clock/clock.ts'
import { type Logger, silentLogger } from '../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../mesh/store/test/memory.ts'
import { until } from '../../../../test/lab/until.ts'
import { assertFitForFirstUse } from './first-use.ts'
import { manifestFor } from './folder-manifest.ts'
import { LocalVolumes } from './local-volumes.ts'
import { hasRancherProvisioner } from './rancher.ts'
import type { TrashContext } from './trash.ts'

let root: string
let disk: string
let api: LocalApi
let client: Client
let volumes: LocalVolumes
let messages: string[]

function start(): void {
  const events = { record: ({ message }) => void messages.push(message) } as NonNullable<TrashContext['events']>
  const log: Logger = { ...silentLogger, warn: (_, fields) => void messages.push(JSON.stringify(fields ?? {})) }
  volumes = new LocalVolumes(client, join(root, 'worker'), { nodeName: 'one', clock, log, events })
  volumes.start()
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'skein-node-path-'))
  disk = join(root, 'disk')
  mkdirSync(disk)
  messages = []
  api = await startLocalApi({ store: new MemoryStore({ clock }), clock, log: silentLogger, peer: 'p' })
  client = api.client('system:masters')
  await client.resource(namespaces).create({ metadata: { name: 'shop' } })
  start()
})

afterEach(async () => {
  await volumes.stop()
  await api.stop()
  rmSync(root, { recursive: true })
})

/** Creates a class and a PVC, and returns the name of the future PV. */
async function request(
  name: string,
  nodePath: string,
  more: Record<string, string> = {},
  source = {},
): Promise<string> {
  await client
    .resource(storageclasses)
    .create({ metadata: { name }, provisioner: rancherProvisioner, parameters: { nodePath, ...more } })
  const annotations = {
    'volume.kubernetes.io/storage-provisioner': rancherProvisioner,
    'volume.kubernetes.io/selected-node': 'one',
  }
  const spec = { accessModes: ['ReadWriteOnce'], storageClassName: name, resources: { requests: { storage: '1Gi' } } }
  const claim = await client
    .resource(persistentvolumeclaims, 'shop')
    .create({ metadata: { name, annotations }, spec: { ...spec, ...source } })
  return `pvc-${claim.metadata!.uid}`
}

async function provisioned(): Promise<string> {
  const name = await request('data', `${disk}/`)
  const all = client.resource(persistentvolumes)
  await until('the PV exists', async () => (await all.list()).items.length === 1)
  const { path } = (await all.get(name)).spec!.local!
  expect(dirname(path)).toBe(disk)
  writeFileSync(join(path, 'file'), 'orders')
  await all.patch(name, { status: { phase: 'Bound' } }, { type: 'merge' }, 'status')
  return path
}

async function release(path: string): Promise<void> {
  await client.resource(persistentvolumeclaims, 'shop').delete('data')
  await client
    .resource(persistentvolumes)
    .patch(basename(path), { status: { phase: 'Released' } }, { type: 'merge' }, 'status')
}

/** Returns the function that mounts it again. */
function unmount(): () => void {
  renameSync(disk, `${disk}-away`)
  mkdirSync(disk)
  return () => renameSync(`${disk}-away`, disk)
}

const reported = (text: string) => until(text, async () => messages.some((message) => message.includes(text)))

test('a deleted volume stays in the trash of its own disk, also after a restart', async () => {
  const path = await provisioned()
  await release(path)
  await until('it is trashed', async () => volumes.trash.list().length === 1)
  await volumes.stop()
  expect(existsSync(path)).toBe(false)
  expect(readdirSync(join(root, 'worker/storage'))).toEqual([])
  start()
  await until('the trash is found', async () => volumes.trash.list().length === 1)
  await volumes.stop()
  const { trash, id } = volumes.trash.locate(volumes.trash.list()[0]!.id)
  await trash.takeOut(id)
  expect(readFileSync(join(path, 'file'), 'utf8')).toBe('orders')
})

test('nothing is written to the mount point of an absent disk', async () => {
  await provisioned()
  await volumes.stop()
  unmount()
  start()
  await request('more', disk)
  await reported('mount its disk')
  await until('the node warns', async () => volumes.warnings[0]?.code === 'volume-folders-missing')
  expect(readdirSync(disk)).toEqual([])
})

test('a nodePath that cannot be used is explained', async () => {
  await request('relative', 'disk')
  await request('absent', join(root, 'absent'))
  await request('inside', join(root, 'worker'))
  for (const text of ['absolute path', 'create that directory', "outside Skein's data directory"]) await reported(text)
  expect((await client.resource(persistentvolumes).list()).items).toEqual([])
})

test("only an administrator's installation of Rancher's provisioner counts", async () => {
  const metadata = { name: 'provisioner', labels: { app: 'a' } }
  const containers = [{ name: 'c', image: 'rancher/local-path-provisioner:v1' }]
  await client.resource(deployments, 'shop').create({
    metadata,
    spec: { selector: { matchLabels: metadata.labels }, template: { metadata, spec: { containers } } },
  })
  expect(await hasRancherProvisioner(client)).toBe(false)
  await client.resource(clusterrolebindings).create({
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: metadata.name },
    subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'default' }],
  })
  const rules = (verb: string) => [{ apiGroups: [''], resources: ['persistentvolumes'], verbs: [verb] }]
  const role = await client.resource(clusterroles).create({ metadata, rules: rules('list') })
  expect(await hasRancherProvisioner(client)).toBe(false)
  await client.resource(clusterroles).update({ ...role, rules: rules('create') })
  expect(await hasRancherProvisioner(client)).toBe(true)
})

test('a deletion and the trash wait for a disk that was unmounted while the node runs', async () => {
  const path = await provisioned()
  let mount = unmount()
  await release(path)
  await reported('is not mounted')
  mount()
  await until('it is trashed', async () => volumes.trash.list().length === 1)
  const { trash, id } = volumes.trash.locate(volumes.trash.list()[0]!.id)
  mount = unmount()
  await trash.maintain()
  await expect(trash.purge(id)).rejects.toThrow('is not mounted')
  expect(volumes.trash.list()).toEqual([])
  mount()
  expect(volumes.trash.list()).toHaveLength(1)
})

test('a PVC that is deleted on a node that started without its disk keeps its data in the trash', async () => {
  const path = await provisioned()
  await volumes.stop()
  const mount = unmount()
  start()
  await until('the node warns', async () => volumes.warnings[0]?.code === 'volume-folders-missing')
  await release(path)
  await volumes.stop()
  mount()
  start()
  await until('it is trashed', async () => volumes.trash.list().length === 1)
  await volumes.stop()
  const { trash, id } = volumes.trash.locate(volumes.trash.list()[0]!.id)
  await trash.takeOut(id)
  expect(readFileSync(join(path, 'file'), 'utf8')).toBe('orders')
})

test.each(['.trash', '.restore'])("a directory with somebody else's %s is refused", async (name) => {
  mkdirSync(join(disk, name, 'photos'), { recursive: true })
  await request('data', disk)
  await reported(`move ${join(disk, name)} away`)
  expect(readdirSync(disk)).toEqual([name])
})

test('the owner of a PVC learns that pathPattern is ignored', async () => {
  await request('data', disk, { pathPattern: '{{ .PVC.Name }}' })
  await reported('pathPattern')
})

test('a folder from k3s must be renamed, because its name is not valid for a PV', () => {
  const folder = { name: 'pvc-12_shop_data', path: '/disk/pvc-12_shop_data' }
  expect(() => manifestFor(folder, { namespace: 'shop', name: 'data' }, 'one')).toThrow('rename it to /disk/pvc-12,')
})

test('the first use waits for a disk in fstab', () => {
  const fstab = join(root, 'fstab')
  writeFileSync(fstab, `a / ext4\n\n#b ${root} ext4\nproc /proc proc\nc none swap\nd\t${disk}/ ext4 nofail\n`)
  for (const path of [disk, `${disk}/volumes`])
    expect(() => assertFitForFirstUse(path, fstab)).toThrow(`mount ${disk},`)
  for (const path of [`${disk}2`, '/proc/volumes']) expect(() => assertFitForFirstUse(path, fstab)).not.toThrow()
})

test('a PVC with a data source gets no empty volume', async () => {
  await request('restored', disk, {}, { dataSource: { kind: 'PersistentVolumeClaim', name: 'absent' } })
  await until('the PVC has an event', () => messages.some((text) => text.includes('cannot be filled')))
  await provisioned()
  expect(readdirSync(disk).filter((name) => name.startsWith('pvc-'))).toHaveLength(1)
})
