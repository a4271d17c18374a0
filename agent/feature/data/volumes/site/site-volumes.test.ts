import { afterEach, expect, spyOn, test } from 'bun:test'
import { replicatedVolumeRules } from '../../../../../api/admission/replicated-volumes.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import { sites } from '../../../../../api/object/site-kind.ts'
import {
  replicatedVolumes,
  siteOwnerOf,
  type VolumeRecord,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import {
  configmaps,
  customresourcedefinitions,
  events,
  namespaces,
  nodes,
  persistentvolumeclaims,
  pods,
  statefulsets,
} from '../../../../../api/schema/generated/resources.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { failureOf } from '../../../../../test/lab/failure.ts'
import { until } from '../../../../../test/lab/until.ts'
import { startBranchControl } from '../../../../control/branch-control.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { copyVolumeStates } from '../../../../control/volume-state/copies.ts'
import { withOwner } from '../../../../control/volume-state/ownership.ts'
import { StoreError } from '../../../../framework/state/site-logs.ts'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { siteCrd } from '../../../sites/sites/crd.ts'
import { createControllers } from '../control/controllers.ts'
import { applyPromotion, planPromotion } from '../control/manual-promotion.ts'
import { VolumeScene } from '../control/test/scene.ts'
import { purgeVolume } from '../control/trash.ts'
import { volumeWarnings } from '../overview/health.ts'
import { promote } from '../overview/promotion.ts'
import type { Sources } from '../overview/sources.ts'
import { type Keeper, startKeeper } from './keeper.ts'
import { LogShares } from './log-shares.ts'

let scene: VolumeScene
let logs: MemorySiteLogs
let name: string
let keeper: Keeper
let stopKeeper: () => void

afterEach(() => {
  stopKeeper()
  return scene.stop()
})

const recorded = () => logs.records.get<VolumeRecord>(`volumes/${name}`)?.value
const fence = () => logs.of('a')!.commit([{ key: 'fences/node-0', version: 0, value: { isComplete: true } }])

async function bind(site: string | null): Promise<void> {
  await scene.patch(namespaces, 'shop', { metadata: { labels: { [siteLabel]: site } } })
  await scene.pass(1)
}

async function start(parameters: Record<string, string> = {}): Promise<void> {
  logs = new MemorySiteLogs('a', 'node-1')
  scene = await VolumeScene.start(undefined, logs)
  const { client, api } = scene.cluster
  api.registry.admission.add(replicatedVolumeRules)
  await scene.addClass('auto', { failover: 'auto', ...parameters })
  await scene.run('auto')
  name = nameOf(await scene.volume())
  const volumes = createInformer(client, replicatedVolumes, { log })
  keeper = startKeeper({ nodeName: 'node-1', client, volumes, siteLogs: logs, log })
  stopKeeper = () => {
    keeper.stop()
    volumes.stop()
  }
  await bind('a')
}

async function openBranch(...members: string[]): Promise<void> {
  const { cluster, time: clock, holders: holderReports } = scene
  stopKeeper()
  await cluster.control.stop()
  cluster.control = startBranchControl({
    client: cluster.client,
    clock,
    log,
    site: 'a',
    members: () => new Set(members),
    siteLogs: logs,
    volumeControllers: (context) => createControllers(context, holderReports),
  })
  await cluster.control.ready()
}

async function promoteByCommand(request: { to?: string; force?: boolean } = {}): Promise<void> {
  const volume = await scene.volume()
  const sources = {
    client: scene.client,
    siteLogs: logs,
    holders: { ...scene.holders, volumes: () => [volume] },
  } as unknown as Sources
  const { digest } = await promote(sources, { ...request, volume: name })
  await promote(sources, { ...request, volume: name, digest })
}

test('the site log owns the state while the namespace is bound and the volume is in service', async () => {
  await start()
  const volume = await scene.volume()
  // These are stored formats.
  expect(volume.metadata!.annotations).toEqual({ 'skein.local/site-log': '{"site":"a","generation":1,"version":1}' })
  expect(recorded()).toEqual({ uid: volume.metadata!.uid!, status: volume.status })
  const direct = scene.cluster.client.resource(replicatedVolumes)
  for (const changed of [{ ...volume, status: { ...volume.status, epoch: 9 } }, withOwner(volume, undefined)])
    expect(await failureOf(direct.update(changed))).toMatchObject({ reason: 'Forbidden' })

  await scene.of(replicatedVolumes).update({ ...volume, spec: { ...volume.spec, sizeBytes: 2 ** 31 } })
  await scene.drain('node-0')
  expect(recorded()!.status).toMatchObject({ primary: 'node-1', capacityBytes: 2 ** 31 })
  expect(await failureOf(scene.of(replicatedVolumes).update(volume))).toMatchObject({ reason: 'Conflict' })
  await bind(null)
  expect(siteOwnerOf(await scene.volume())).toBeUndefined()
  await scene.patch(nodes, 'node-0', { spec: { unschedulable: false } })
  await scene.drain('node-1')
  await bind('a')
  expect(recorded()!.status).toMatchObject({ primary: 'node-0', epoch: 3 })

  await scene.of(statefulsets).delete('db')
  await scene.of(persistentvolumeclaims).delete('data')
  await scene.pass(5)
  await purgeVolume(scene.cluster.client, name)
  await scene.pass(3)
  expect(recorded()).toBeUndefined()
})

test.each(['main', 'a branch'])('%s fails a copied volume over only once its primary is fenced', async (store) => {
  await start()
  const { uid } = (await scene.of(pods).get('db-0')).metadata!
  await scene.killPrimary()
  if (store !== 'main') await openBranch('node-1')
  await scene.pass(36)
  expect(String(await failureOf(promoteByCommand()))).toContain('node-0 may still be writing')
  const plan = await planPromotion(scene.client, scene.holders, name)
  expect(String(await failureOf(applyPromotion(scene.client, plan)))).toContain('was not promoted')
  await fence()
  await scene.pass(4)
  expect((await scene.volume()).status).toMatchObject({ primary: 'node-1', epoch: 2 })
  expect((await scene.of(pods).list()).items.map(({ metadata }) => metadata!.uid)).not.toContain(uid)
})

test.each([
  ['copied', 'Warning', 'it lacks any writes after'],
  ['mirrored', 'Normal', 'no acknowledged write'],
])('main reports a %s failover on a branch as %s', async (mode, type, loss) => {
  await start({ mode })
  await scene.killPrimary()
  await openBranch('node-1')
  await fence()
  await scene.pass(40)
  expect(recorded()!.status.primary).toBe('node-1')
  // The merge drops the events of a branch.
  for (const event of (await scene.of(events).list()).items) await scene.of(events).delete(nameOf(event))
  await scene.cluster.changeLeader()
  await scene.pass(2)
  const event = (await scene.of(events).list()).items.find(({ reason }) => reason === 'FailedOver')
  expect(`${event?.type} ${event?.message}`).toMatch(
    new RegExp(`${type} At .*cut off, node-1 took over from node-0: ${loss}`),
  )
  expect(recorded()!.status.unreportedFailovers).toBeUndefined()
})

async function protectWith(status: Partial<VolumeState>): Promise<void> {
  await scene.patch(replicatedVolumes, name, { spec: { prefersMirror: true } })
  const volume = await scene.of(replicatedVolumes).get(name)
  await scene.of(replicatedVolumes).update({ ...volume, status: { ...volume.status, ...status } })
}

test('a cut-off site does not fail a protected volume over to its copy', async () => {
  await start()
  await protectWith({})
  await scene.killPrimary()
  await openBranch('node-1')
  await fence()
  await scene.pass(40)
  expect(recorded()!.status.primary).toBe('node-0')
  expect(await scene.events()).toMatch(/FailoverBlocked: .*has no mirror/)
})

test('a cut-off site adds a mirror', async () => {
  await start()
  await protectWith({})
  await openBranch('node-0', 'node-1')
  await protectWith({ mirrorReadiness: { 'node-0': 'ready', 'node-1': 'ready' } })
  await scene.pass(3)
  expect(recorded()!.status).toMatchObject({ mirror: { peer: 'node-1' }, copies: [] })
})

test('a copy that lost its primary long before the verdict is beyond maxLoss', async () => {
  await start()
  scene.primarySilentMs = 600_000
  await scene.killPrimary()
  await fence()
  await scene.pass(36)
  expect(await scene.events()).toContain('and maxLoss is 300 s')
  await promoteByCommand()
  expect(recorded()!.status.primary).toBe('node-1')
})

/** The namespace gets a second application on the same server, which then dies and is fenced. */
async function killWithUploads(copy: object, more: object = {}): Promise<void> {
  await start()
  await scene.patch(nodes, 'node-1', { spec: { taints: [{ key: 'busy', effect: 'NoSchedule' }] } })
  await scene.run('auto', ['uploads'], { nodeSelector: { [siteLabel]: 'a' }, ...more }, 'files')
  await scene.patch(nodes, 'node-1', { spec: { taints: null } })
  scene.copyReports.uploads = copy
  await scene.killPrimary()
  await fence()
}
const records = () => logs.records.list<VolumeRecord>('volumes/')
const primaries = () =>
  records()
    .map(({ value }) => value.status.primary)
    .join()

test('a stale copy delays its whole namespace, which then fails over in one commit and reports the loss', async () => {
  await killWithUploads({ currentAgoMs: 183_000, primaryQuietMs: 40_000 })
  await scene.pass(40)
  expect(await scene.events()).toMatch(/FailoverDelayed: .*uploads may lack 143 s/)
  expect(primaries()).toBe('node-0,node-0')
  const seen = new Set<string>()
  logs.onChange(() => seen.add(primaries()))
  scene.copyReports.uploads = { currentAgoMs: 443_000, primaryQuietMs: 300_000 }
  await scene.pass(31)
  expect([...seen]).toEqual(['node-1,node-1'])

  const lossOf = async (pvc: string) => volumeWarnings(await scene.volume(pvc), [], () => ({}))[0]
  const { code, subject, text } = (await lossOf('uploads'))!
  expect(text).toContain('shop/uploads may have lost 3m of writes between')
  await scene.client.resource(configmaps, 'kube-system').create({
    metadata: { name: 'skein-acknowledged-warnings' },
    data: { one: JSON.stringify({ code, subject, time: '', reporters: [] }) },
  })
  await scene.pass(2)
  expect([await lossOf('uploads'), (await lossOf('data'))?.code]).toEqual([undefined, code])
})

test('a namespace waits for a copy beyond maxLoss, and for a node that can run its pods', async () => {
  await killWithUploads({ lagSeconds: 400 })
  await scene.pass(36)
  expect(await scene.events()).toContain('wait for the PVC uploads')
  scene.copyReports = {}
  await scene.patch(nodes, 'node-1', { spec: { unschedulable: true } })
  await scene.pass(2)
  expect(primaries()).toBe('node-0,node-0')
  await scene.patch(nodes, 'node-1', { spec: { unschedulable: false } })
  await scene.pass(2)
  expect(primaries()).toBe('node-1,node-1')
})

test('a volume without a first copy delays its namespace for five minutes, and then stays behind', async () => {
  await killWithUploads({ newest: undefined })
  await scene.pass(40)
  expect(await scene.events()).toMatch(/FailoverDelayed: .*uploads has no complete copy/)
  scene.copyReports.data = { currentAgoMs: 303_000, primaryQuietMs: 300_000 }
  await scene.pass(270)
  expect(primaries()).toBe('node-1,node-0')
  expect(await scene.events()).toMatch(/FailoverBlocked: .*node-1 has no complete copy/)
})

test('a pod that is tied to the dead server does not hold its namespace back', async () => {
  await killWithUploads({}, { nodeSelector: { 'kubernetes.io/hostname': 'node-0' } })
  await scene.pass(36)
  expect(primaries()).toBe('node-1,node-0')
})

test('nor does a pod that the standby cannot run, which follows when it can', async () => {
  await killWithUploads({}, { tolerations: [{ key: 'special', operator: 'Exists' }] })
  await scene.patch(nodes, 'node-1', { spec: { taints: [{ key: 'special', effect: 'NoSchedule' }] } })
  await scene.pass(36)
  expect(primaries()).toBe('node-0,node-1')
  await scene.patch(nodes, 'node-1', { spec: { taints: null } })
  await scene.pass(20)
  expect(primaries()).toBe('node-1,node-1')
})

test('nor does a pod that fits on no server', async () => {
  await killWithUploads({})
  const containers = [{ name: 'export', image: 'db', resources: { requests: { cpu: '9999' } } }]
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  await scene.of(pods).create({ metadata: { name: 'export' }, spec: { containers, volumes } })
  await scene.pass(36)
  expect(primaries()).toBe('node-1,node-1')
})

test('after the standby has restarted, a busy volume shows until when an idle copy was current', async () => {
  const idle = { lagSeconds: 60, newest: { epoch: 1, sequence: 1, takenAtMs: 0 } }
  await killWithUploads({ ...idle, currentAgoMs: 3600_000 })
  scene.primarySilentMs = undefined
  scene.copyReports.data = { newest: { ...idle.newest, takenAtMs: scene.time.nowMs() - 20_000 } }
  await scene.pass(36)
  // The primary had stored that this copy is behind.
  expect(await scene.events()).toMatch(/wait for the PVC uploads: .* may lack 35\d\d s/)
  scene.copyReports.uploads = idle
  await scene.pass(20)
  expect(await scene.events()).toMatch(/FailoverDelayed: .*uploads may lack 2\d\d s/)
  await scene.pass(250)
  expect(primaries()).toBe('node-1,node-1')
})

test('a branch hands a mirrored volume over', async () => {
  await start({ mode: 'mirrored' })
  await openBranch('node-0', 'node-1')
  await scene.drain('node-0')
  expect(recorded()!.status).toMatchObject({ primary: 'node-1', epoch: 2 })
})

test("an outdated Volume does not delete the new primary's pod", async () => {
  await start()
  stopKeeper()
  await promoteByCommand({ force: true })
  const { spec } = await scene.of(pods).get('db-0')
  await scene.of(pods).create({ metadata: { name: 'merged' }, spec: { ...spec!, nodeName: 'node-1' } })
  await scene.pass(3)
  await copyVolumeStates(scene.cluster.client, logs, 'main')
  await scene.pass(3)
  expect((await scene.of(pods).get('merged')).status?.phase).toBe('Running')
  expect(await scene.podNode()).toBe('node-1')
})

test('a copy outside the site is promoted only after the site is given up, and skips its epochs', async () => {
  await start({ copies: '2' })
  const outside = { to: 'node-2', force: true }
  expect(String(await failureOf(promoteByCommand(outside)))).toContain('skein site lost a first')
  logs.hasQuorum = false
  expect(String(await failureOf(promoteByCommand(outside)))).toContain('skein site takeover')
  await scene.of(customresourcedefinitions).create(structuredClone(siteCrd))
  await scene.pass(1)
  await scene.of(sites).create({ metadata: { name: 'a' }, spec: { lost: true } })
  const promoted = promoteByCommand(outside)
  logs.generation++
  Object.defineProperty(logs, 'own', { value: undefined })
  await bind(null)
  await scene.pass(4)
  await promoted
  expect((await scene.volume()).status).toMatchObject({ primary: 'node-2', epoch: 1 + 2 ** 20 })
})

test('the keeper reports why a step fails, until it succeeds', async () => {
  await start()
  const { calls } = spyOn(keeper.failure, 'note').mock
  const apply = spyOn(logs.records, 'apply').mockReturnValue(new StoreError('TooLarge', 'the log is full'))
  await bind(null)
  await until('the failure is noted', () => calls.at(-1)?.[0] === 'the log is full')
  apply.mockRestore()
  await until('the failure is cleared', () => calls.at(-1)?.[0] === undefined)
})

test('in a nearly full log, only the namespace above its share gets no further volume', async () => {
  await start()
  const { apiVersion, kind, spec, status } = await scene.volume()
  const snapshots = Array.from({ length: 8000 }, () => ({ name: 'user-1' }))
  const trashed = { ...status, snapshots, trashedAt: new Date().toISOString() }
  await scene.of(replicatedVolumes).create({ apiVersion, kind, metadata: { name: 'old' }, spec, status: trashed })
  await scene.run('auto', ['more'], {}, 'other')
  const more = await scene.volume('more')
  expect([more.status.populated, siteOwnerOf(more)]).toEqual([true, undefined])
  await scene.pass(70)
  expect(JSON.stringify(keeper.failure.warnings)).toContain('the namespace shop has used its share')
  const shares = new LogShares('a', (await scene.of(replicatedVolumes).list()).items)
  expect(shares.refusal({ ...more, spec: { ...spec, claim: { ...spec.claim, namespace: 'wiki' } } })).toBeUndefined()
})
