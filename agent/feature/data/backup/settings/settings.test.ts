import { afterEach, beforeEach, expect, test } from 'bun:test'
import { RbacAuthorizer } from '../../../../../api/auth/rbac.ts'
import { rbacSource } from '../../../../../api/auth/rbac-source.ts'
import type { Client } from '../../../../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../../../../api/local/local-api.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { createObject, updateObject } from '../../../../../api/resource/write/write.ts'
import { configmaps, namespaces, nodes, secrets } from '../../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../../mesh/clock/clock.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../../mesh/store/test/memory.ts'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { linesOf } from '../../../../../test/lab/warning-lines.ts'
import type { KeyFiles } from '../../../../cluster/recovery-key-files.ts'
import { collectState } from '../../../../framework/state/declaration.ts'
import { parseAddress } from '../destination/address.ts'
import { withDestination } from '../destination/open.ts'
import { expiresAll, serveLifecycleBucket } from '../test/lifecycle-bucket.ts'
import { announcedStores, announceStores } from '../volume/store/announcement.ts'
import { BackupSettings } from './cluster-settings.ts'
import { firstDestinationGuard, type RecoveryKeyFacts } from './first-destination.ts'
import { destinationGuard } from './guard.ts'
import { addDestination, removeDestination, showSettings } from './requests.ts'
import { backupSchema, credentialsSchema } from './schema.ts'
import { state } from './state.ts'
import { confirmedKeep, storeSettings } from './stored.ts'

const s3 = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hush', AWS_REGION: 'eu-west-1' }
const bucket = 's3://backups/shop secret=skein-backup-s3'
let localApi: LocalApi
let client: Client
let members: string[]
let settings: BackupSettings
let keyFiles: KeyFiles[]
const recoveryKey: RecoveryKeyFacts = { publicKey: () => 'current', files: async () => keyFiles }
const sourcesNow = () => ({ client, settings, nodeName: 's1', members: () => members, recoveryKey })

const open = (practiceKey?: string) =>
  new BackupSettings({
    client,
    nodeName: 's1',
    flagged: [],
    members: () => members,
    practiceKey,
    hasMember: (key) => members.includes(key),
    log,
  })

beforeEach(async () => {
  localApi = await startLocalApi({
    store: new MemoryStore({ clock }),
    clock,
    log,
    peer: 'p',
    checks: collectState(state()).checks,
  })
  localApi.registry.admission.add(destinationGuard(new RbacAuthorizer(rbacSource(localApi.registry))))
  localApi.registry.admission.add(firstDestinationGuard(recoveryKey))
  keyFiles = []
  client = localApi.client('system:skein:test')
  await client.resource(namespaces).create({ metadata: { name: 'kube-system' } })
  members = ['s1', 's2']
  for (const name of members) await client.resource(nodes).create({ metadata: { name } })
  settings = open()
  await settings.synced()
})
afterEach(async () => {
  settings.stop()
  await localApi.stop()
})

/** Does what a node does after each change. */
async function settle(): Promise<void> {
  for (let round = 0; round < 2; round++) {
    await Bun.sleep(5)
    if (settings.isBehind) await settings.write()
  }
  expect(settings.isBehind).toBe(false)
}

/** Writes an object as a user does, and returns the warnings. */
async function write(name: string, data: Record<string, string>, { group = 'system:masters', isSecret = false } = {}) {
  const { registry } = localApi
  const warnings: string[] = []
  const [ref, namespace] = [isSecret ? secrets : configmaps, 'kube-system']
  const context = { user: { name: 'ann', groups: [group] }, warn: (line: string) => void warnings.push(line) }
  const target = { definition: registry.definitionOf(ref), namespace, name, context }
  const encoded = Object.fromEntries(Object.entries(data).map(([key, value]) => [key, btoa(value)]))
  const content = isSecret ? { type: 'skein.local/backup-destination', data: encoded } : { data }
  const fresh = { apiVersion: 'v1', kind: ref.kind, metadata: { name, namespace } }
  const compute = (stored: object = fresh) => structuredClone({ ...stored, ...content }) as unknown as ApiObject
  if (registry.view().get(ref, namespace, name))
    await updateObject(registry, target, { subresource: '', compute, verb: 'update' })
  else await createObject(registry, target, () => compute())
  return warnings
}

test.each([
  ['/etc secret=skein-backup-a', 'a directory belongs to one server'],
  ['s3://backups', 'expected secret=skein-backup-NAME'],
  ['s3://backups secret=k3s-serving', 'expected secret=skein-backup-NAME'],
  [`${bucket} node=s1`, 'expected ADDRESS secret=NAME'],
  [`${bucket} nodes=s1,`, 'expected node names'],
  [`${bucket}\n${bucket}`, 'listed twice'],
  ['sftp://ann:hush@nas secret=skein-backup-a', 'passwords and settings do not belong in the address'],
])('the destinations %j are refused', (destinations, message) => {
  expect(backupSchema.inspect({ destinations }).problems).toMatchObject([{ message: expect.stringContaining(message) }])
})

test('a Secret must be complete, and cannot name a file of the host', () => {
  const problemsOf = (data: Record<string, string>) => credentialsSchema.inspect(data).problems.map(({ key }) => key)
  expect(problemsOf(s3)).toEqual([])
  expect(problemsOf({ AWS_ACCESS_KEY_ID: 'id' })).toEqual(['AWS_SECRET_ACCESS_KEY', 'AWS_ENDPOINT_URL'])
  expect(problemsOf({ SFTP_HOST_KEY: 'a', SFTP_KEY_FILE: '/root/.ssh/id' })).toEqual(['SFTP_PASSWORD', 'SFTP_KEY_FILE'])
})

test('only a user who may read all Secrets changes where backups go', async () => {
  const operator = { group: 'operators' }
  const refusal = 'needs the permission to get the Secrets of all namespaces'
  expect(await messageOf(write('skein-backup', { destinations: bucket }, operator))).toContain(refusal)
  await write('skein-backup', { destinations: bucket })
  await write('skein-backup-s3', s3, { isSecret: true })
  await write('skein-backup', { destinations: bucket, every: '6h' }, operator)
  expect(await messageOf(write('skein-backup', {}, operator))).toContain(refusal)
  const redirected = { ...s3, AWS_ENDPOINT_URL: 'https://elsewhere.test' }
  expect(await messageOf(write('skein-backup-s3', redirected, { ...operator, isSecret: true }))).toContain(refusal)
})

test('destinations and credentials apply without a restart, and a practice cluster only reads', async () => {
  await write('skein-backup', { destinations: `${bucket}\nsftp://ann@nas/b secret=skein-backup-nas nodes=s2` })
  await settle()
  const [own, ...others] = settings.own
  expect([own!.text, others]).toEqual(['s3://backups/shop', []])
  expect(own!.credentials).toThrow('there is no Secret kube-system/skein-backup-s3')
  await write('skein-backup-s3', { ...s3, AWS_SECRET_ACCESS_KEY: 'new\n' }, { isSecret: true })
  await settle()
  expect(own!.credentials!()).toEqual({ ...s3, AWS_SECRET_ACCESS_KEY: 'new' })

  const restored = open('s2')
  await restored.synced()
  await restored.write()
  restored.stop()
  await settle()
  const removal = withDestination(settings.own[0]!, undefined, (destination) => destination.remove('a'))
  expect(await messageOf(removal)).toContain('this is a practice cluster')
  expect(linesOf(settings.warnings)).toContainEqual(expect.stringContaining('restored with --practice'))
  members.pop()
  expect(settings.own[0]!.isReadOnly).toBeUndefined()
})

test('a command changes only its own keys, and a removed key has its default again', async () => {
  await storeSettings(client, { every: '6h', keep: '9' })
  await storeSettings(client, { volumes: undefined, volumeRate: '2M' })
  await settle()
  const shown = showSettings(sourcesNow())
  expect(shown.data).toEqual({ every: '6h', keep: '9', volumeRate: '2M' })
  expect([settings.schedule, await confirmedKeep(client)]).toEqual([{ everyMs: 6 * 3600_000, keep: 9 }, 9])
  await write('skein-backup', { every: 'never' })
  await settle()
  expect([settings.schedule, await confirmedKeep(client)]).toEqual([{ keep: 7 }, 7])
})

test.each([
  ['kepe', '30'],
  ['keep', 'thirty'],
])('%s: %s is refused, and does not let the default remove backups if it is stored already', async (key, value) => {
  expect(await messageOf(write('skein-backup', { [key]: value }))).toContain(`data[${key}]`)
  await storeSettings(client, { [key]: value })
  await settle()
  expect(await confirmedKeep(client)).toBe(1000)
  expect(linesOf(settings.warnings)).toEqual([expect.stringContaining(`${key}: `)])
})

test.each(['skein-snapshots', 'skein-volume-backups'])('the data of %s cannot be written', async (name) => {
  const refusal = 'the backup settings are in the ConfigMap skein-backup'
  expect(await messageOf(write(name, { keep: '30' }))).toContain(refusal)
  await client.resource(configmaps, 'kube-system').create({ metadata: { name }, data: { keep: '30' } })
  expect(await write(name, { keep: '30' })).toEqual([expect.stringContaining(refusal)])
  expect(await messageOf(write(name, { keep: '60' }))).toContain(refusal)
})

test('backups are kept by a value that a node of 0.6.0 has stored, unless skein-backup has one', async () => {
  const former = { metadata: { name: 'skein-snapshots' }, data: { keep: '30' } }
  await client.resource(configmaps, 'kube-system').create(former)
  expect(await confirmedKeep(client)).toBe(30)
  await storeSettings(client, { keep: '60' })
  expect(await confirmedKeep(client)).toBe(60)
})

test('the loss of the last destination is announced, and reported until there is another', async () => {
  await announceStores(client, 's2', [parseAddress('/srv/usb')])
  await settle()
  expect(settings.removalWarnings('s1')).toEqual([])
  expect(settings.removalWarnings('s2')).toEqual([expect.stringMatching(/s2:\/srv\/usb.*no backup leaves the cluster/)])
  expect(settings.warnings).toEqual([])
  members.pop()
  await settle()
  expect(linesOf(settings.warnings)).toEqual([expect.stringContaining('lost its last destination (s2:/srv/usb)')])
  await write('skein-backup', { destinations: bucket })
  await settle()
  expect(settings.warnings).toEqual([])
})

test('the commands add and remove a destination, also for a node that is down', async () => {
  const sources = sourcesNow()
  const request = { address: 's3://backups/shop', credentials: s3, nodes: ['s2'], recoveryPublicKey: 'current' }
  const announced = async () => announcedStores(await client.resource(nodes).get('s2'))
  expect(await messageOf(addDestination(sources, { ...request, nodes: ['s9'] }))).toContain('s9 is not a full peer')
  await addDestination(sources, request)
  await addDestination(sources, request)
  await settle()
  await addDestination(sources, { ...request, address: 's3://backups/shop/' })
  const destinations = [bucket, bucket.replace('shop', 'shop/')].join('\n')
  expect(backupSchema.inspect({ destinations }).problems).toHaveLength(1)
  await announceStores(client, 's2', [
    parseAddress('/usb'),
    { ...parseAddress(request.address), credentials: () => s3 },
  ])
  await settle()
  expect(settings.listed).toHaveLength(1)
  expect(await announced()).toEqual(['s2:/usb', request.address])
  expect(await messageOf(removeDestination(sources, 's2:/usb'))).toContain('set with --snapshots on s2')
  expect(await removeDestination(sources, request.address)).toEqual({ isLast: false })
  await settle()
  expect(await announced()).toEqual(['s2:/usb'])
  expect((await client.resource(secrets, 'kube-system').list()).items).toEqual([])
})

test('an unknown node of a destination is named, although another node serves it', async () => {
  await write('skein-backup', { destinations: `${bucket} nodes=s1,gone` })
  await settle()
  expect(linesOf(settings.warnings)).toEqual([expect.stringContaining('the node gone of s3://backups/shop')])
})

const add = (address: string, credentials: Record<string, string> = s3, nodes = ['s2']) =>
  addDestination(sourcesNow(), { address, credentials, nodes, recoveryPublicKey: 'current' })

test('only the first destination needs the recovery key, and waits until its file has left the servers', async () => {
  const addWith = (address: string, recoveryPublicKey?: string) =>
    addDestination(sourcesNow(), { address, credentials: s3, nodes: ['s2'], recoveryPublicKey })
  keyFiles = [{ node: 's2', paths: ['/root/key'] }]
  expect(await messageOf(addWith('s3://first', 'current'))).toContain('still in /root/key on s2')
  expect(await messageOf(write('skein-backup', { destinations: bucket }))).toContain('still in /root/key on s2')
  await write('skein-backup', { keep: '9' })
  keyFiles = []
  expect(await messageOf(addWith('s3://first'))).toContain('needs the recovery key')
  expect(await messageOf(addWith('s3://first', 'other'))).toContain('not the current recovery key')
  expect((await client.resource(secrets, 'kube-system').list()).items).toEqual([])
  await addWith('s3://first', 'current')
  await settle()
  keyFiles = [{ node: 's2', paths: ['/root/new-key'] }]
  await addWith('s3://second')
  await write('skein-backup', { destinations: bucket })
})

test.each([
  ['a new cluster', async () => {}, 'true'],
  ['a cluster with a destination', () => write('skein-backup', { destinations: bucket }), undefined],
  ['a cluster with a directory', () => announceStores(client, 's2', [parseAddress('/usb')]), undefined],
  ['a cluster that has turned them off', () => storeSettings(client, { volumes: 'false' }), 'false'],
  ['a cluster that has done so in Git', () => write('skein-backup', { volumes: 'false' }), 'false'],
])('volume backups after a destination is added to %s', async (_, prepare, enabled) => {
  await prepare()
  await settle()
  expect((await add('s3://backups/new')).enablesVolumes).toBe(enabled === 'true')
  await settle()
  expect<unknown>(settings.dataOf({ name: 'skein-backup' })?.volumes).toBe(enabled)
})

test('a bucket that expires objects is refused, unless it is in use or has backups', async () => {
  await using server = serveLifecycleBucket(expiresAll)
  const addHere = (address: string) => add(address, server.credentials, ['s1'])
  expect(await messageOf(addHere('s3://backups'))).toContain('nothing was changed, because the bucket')
  expect((await client.resource(secrets, 'kube-system').list()).items).toEqual([])
  server.lifecycle = 403
  expect((await addHere('s3://backups')).warning).toContain('could not be read')
  server.lifecycle = 404
  expect((await addHere('s3://backups')).warning).toBeUndefined()
  await settle()
  server.lifecycle = expiresAll
  expect((await addHere('s3://backups')).warning).toContain('"tidy" deletes')
  server.files.set('skein-fa01457a-20261227T003934Z.snapshot', new ArrayBuffer(1))
  expect((await addHere('s3://former')).warning).toContain('"tidy" deletes')
})
