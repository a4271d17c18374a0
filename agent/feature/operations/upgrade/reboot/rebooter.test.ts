import { afterEach, beforeEach, expect, test } from 'bun:test'
import { replicatedVolumes, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import { configmaps, nodes, poddisruptionbudgets, pods } from '../../../../../api/schema/generated/resources.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { configMapIn, rebootLockName, settingsName } from '../model/settings.ts'
import { simulatedContext } from '../test/simulated-context.ts'
import { healthy } from '../test/stand-in.ts'
import { rebootFailure } from './lock.ts'
import { Rebooter } from './rebooter.ts'
import { resumeReboots } from './resume.ts'

let cluster: SimulatedCluster
let nowMs: number
let rebooted: number[]

const maps = () => cluster.client.resource(configmaps, 'kube-system')
const failure = () => rebootFailure(configMapIn(cluster.api.registry.view(), rebootLockName)?.data ?? {}, nowMs)
const cordons = async () =>
  (await cluster.client.resource(nodes).list()).items.map(({ spec }) => Number(spec?.unschedulable ?? 0)).join('')

beforeEach(async () => {
  cluster = await SimulatedCluster.start()
  nowMs = 0
  rebooted = []
  await maps().create({ metadata: { name: settingsName }, data: { reboots: 'when-required' } })
})
afterEach(() => cluster.stop())

function server(index: number) {
  const context = { ...simulatedContext(cluster, index), nowMs: () => nowMs }
  const host = {
    isRebootRequired: () => !rebooted.includes(index),
    bootId: () => String(rebooted.includes(index)),
    blocker: async (): Promise<string | undefined> => undefined,
    reboot: async (): Promise<void> => void rebooted.push(index),
  }
  return { context, host, rebooter: new Rebooter(context, host) }
}

const warningOf = ({ rebooter }: ReturnType<typeof server>) => rebooter.warnings()[0]?.text ?? ''

async function run(rounds: number, ...servers: ReturnType<typeof server>[]): Promise<void> {
  for (let round = 0; round < rounds; round++, nowMs += 5 * 60_000) {
    for (const { rebooter } of servers) await rebooter.reconcile()
  }
}

test("servers reboot one at a time, and an administrator's cordon stays", async () => {
  await cluster.client.resource(nodes).patch('node-2', { spec: { unschedulable: true } }, { type: 'merge' })
  const servers = [0, 1, 2].map(server)
  await run(3, ...servers)
  expect([rebooted, await cordons()]).toEqual([[0], '101'])
  await run(12, ...servers)
  expect([rebooted, await cordons(), failure()]).toEqual([[0, 1, 2], '001', undefined])
})

test.each([{ reboots: null }, { windows: '* daily 12:00-13:00 UTC' }, { windows: 'invalid' }])(
  'no reboot with %j',
  async (data) => {
    await maps().patch(settingsName, { data }, { type: 'merge' })
    await run(3, server(0))
    expect([rebooted, await cordons()]).toEqual([[], '000'])
  },
)

test('a voter backs out if another voter fails during its drain', async () => {
  const first = server(0)
  await run(1, first)
  const members = first.context.members()
  first.context.members = () => members.with(1, { ...members[1]!, isLinked: false })
  await run(8, first)
  expect([rebooted, await cordons(), failure()]).toEqual([[], '000', undefined])
})

test('a server that is unhealthy afterwards stays cordoned and stops the others', async () => {
  const first = server(0)
  first.context.health = async () => ({ ...healthy, ready: false })
  await run(10, first, server(1))
  expect([rebooted, await cordons(), failure()]).toEqual([[0], '100', expect.stringContaining('not ready')])
})

test.each([false, true])('resume-reboots ends only a failed reboot (cordoned before: %p)', async (unschedulable) => {
  await cluster.client.resource(nodes).patch('node-0', { spec: { unschedulable } }, { type: 'merge' })
  const [first, second] = [server(0), server(1)]
  first.context.health = async () => ({ ...healthy, ready: false })
  await run(2, first)
  expect(await resumeReboots(second.context).catch(String)).toContain('no automatic reboot has failed')
  await run(8, first, second)
  first.context.health = async () => healthy
  await resumeReboots(second.context)
  await run(8, first, second)
  expect([rebooted, await cordons(), failure()]).toEqual([[0, 1], unschedulable ? '100' : '000', undefined])
})

test('resume-reboots does not uncordon a server that is still unhealthy', async () => {
  const [first, second] = [server(0), server(1)]
  first.context.health = async () => ({ ...healthy, ready: false })
  await run(10, first, second)
  await resumeReboots(second.context)
  await run(8, first, second)
  expect([rebooted, await cordons(), failure()]).toEqual([[0], '100', expect.stringContaining('not ready')])
  const status = { conditions: [{ type: 'Ready', status: 'Unknown' }] }
  await cluster.client.resource(nodes).patch('node-0', { status }, { type: 'merge' }, 'status')
  expect(await resumeReboots(second.context).catch(String)).toContain('node-0 is not Ready')
  await cluster.client.resource(nodes).delete('node-0')
  await resumeReboots(second.context)
  expect(failure()).toBeUndefined()
})

test('a server that does not return stops the others', async () => {
  await run(2, server(0))
  await run(8, server(1))
  expect([rebooted, failure()]).toEqual([[0], 'it has not returned'])
})

test('a request that survives the reboot causes no loop', async () => {
  const first = server(0)
  first.host.isRebootRequired = () => true
  await run(10, first)
  expect([rebooted, failure()]).toEqual([[0], 'it asks for another reboot'])
})

test('a PodDisruptionBudget prevents the reboot', async () => {
  const [metadata, stored] = [{ name: 'web' }, cluster.client.resource(pods, 'default')]
  await cluster.client
    .resource(poddisruptionbudgets, 'default')
    .create({ metadata, spec: { minAvailable: 1, selector: {} } })
  const pod = { metadata, spec: { nodeName: 'node-0', containers: [{ name: 'web', image: 'web' }] } }
  await cluster.until('the service account exists', () => stored.create(pod).then(Boolean, () => false))
  await cluster.until('the pod runs', async () => (await stored.get('web')).status?.phase === 'Running')
  await run(8, server(0))
  expect([rebooted, await cordons(), failure()]).toEqual([[], '000', expect.stringContaining('default/web')])
})

test('a pod without a controller stays, and outlasts a slow reboot', async () => {
  const stored = cluster.client.resource(pods, 'default')
  const tolerations = ['node.kubernetes.io/unreachable', 'other'].map((key) => ({
    key,
    operator: 'Exists',
    effect: 'NoExecute',
    tolerationSeconds: 300,
  }))
  const pod = {
    metadata: { name: 'web' },
    spec: { nodeName: 'node-0', tolerations, containers: [{ name: 'web', image: 'web' }] },
  }
  await cluster.until('the service account exists', () => stored.create(pod).then(Boolean, () => false))
  await cluster.until('the pod runs', async () => (await stored.get('web')).status?.phase === 'Running')
  await run(3, server(0))
  const { metadata, spec } = await stored.get('web')
  expect([rebooted, metadata?.deletionTimestamp]).toEqual([[0], undefined])
  expect(spec?.tolerations?.map(({ tolerationSeconds }) => tolerationSeconds)).toEqual([1200, 300])
})

test('an encrypted server reboots only if a method other than its TPM unlocks it', async () => {
  const first = server(0)
  const [tpm, file] = [{ method: 'tpm' as const }, { method: 'file' as const }]
  const attempt = async (...unlockers: { method: 'tpm' | 'file'; problem?: string }[]) => {
    first.context.health = async () => ({ ...healthy, lock: { state: 'unlocked', unlockers } })
    await run(2, first)
    return [rebooted, warningOf(first)]
  }
  expect(await attempt()).toEqual([[], expect.stringContaining('would stay locked')])
  expect(await attempt({ ...tpm, problem: 'no TPM' })).toEqual([[], expect.stringContaining('would stay locked')])
  expect(await attempt(tpm)).toEqual([[], expect.stringContaining('only its TPM')])
  expect(await attempt(tpm, { ...file, problem: 'missing' })).toEqual([[], expect.stringContaining('only its TPM')])
  expect(await attempt(tpm, file)).toEqual([[0], ''])
})

test('a server does not reboot while its disk lock cannot report', async () => {
  const first = server(0)
  first.context.health = async () => ({
    ...healthy,
    inactiveFeatures: [{ name: 'lock', state: 'failed', message: '' }],
  })
  await run(5, first)
  expect([rebooted, await cordons()]).toEqual([[], '000'])
})

test('a server waits for its package manager without a drain, warns after an hour, and lets others go first', async () => {
  const first = server(0)
  first.host.blocker = async () => 'APT is running'
  await run(2, first)
  expect([await cordons(), warningOf(first)]).toEqual(['000', ''])
  await run(12, first, server(1))
  expect([rebooted, await cordons(), warningOf(first)]).toEqual([[1], '000', expect.stringContaining('APT')])
  first.host.blocker = async () => undefined
  await run(5, first)
  expect([rebooted, failure(), warningOf(first)]).toEqual([[1, 0], undefined, ''])
})

test('a server backs out if its package manager starts during the drain', async () => {
  const first = server(0)
  await run(1, first)
  first.host.blocker = async () => 'APT is running'
  await run(8, first)
  expect([rebooted, await cordons(), failure()]).toEqual([[], '000', undefined])
})

test('a refused reboot does not stop the others, and is retried less and less often', async () => {
  const first = server(0)
  const { reboot } = first.host
  let attempts = 0
  first.host.reboot = () => Promise.reject(new Error(`refusal ${++attempts}`))
  await run(3, first)
  expect([await cordons(), failure(), warningOf(first)]).toEqual(['000', undefined, expect.stringContaining('refusal')])
  await run(40, first, server(1))
  expect([rebooted, attempts]).toEqual([[1], 5])
  first.host.reboot = reboot
  await run(40, first)
  expect([rebooted, failure(), warningOf(first)]).toEqual([[1, 0], undefined, ''])
})

function showVolume({ context }: ReturnType<typeof server>, status: Partial<VolumeState>): void {
  const { view } = context
  const volume = { metadata: {}, spec: { claim: {} }, status }
  context.view = { get: view.get.bind(view), list: (ref) => (ref === replicatedVolumes ? [volume] : view.list(ref)) }
}

test('a primary reboots after its standby, also if the standby is updated later and must wait', async () => {
  const [primary, standby] = [server(0), server(1)]
  const stored = cluster.client.resource(nodes)
  for (const name of ['node-0', 'node-1'])
    await stored.patch(name, { metadata: { labels: { 'skein.local/site': 'room' } } }, { type: 'merge' })
  await stored.patch('node-1', { status: { nodeInfo: { bootID: 'false' } } }, { type: 'merge' }, 'status')
  for (const one of [primary, standby]) showVolume(one, { primary: 'node-0', copies: ['node-1'] })
  await run(12, primary)
  const { members } = standby.context
  standby.context.members = () => []
  await run(12, standby, primary)
  expect(rebooted).toEqual([])
  standby.context.members = members
  await run(12, primary, standby)
  expect(rebooted).toEqual([1, 0])
})

test('a server waits for its standby without a drain, and then until its volumes have moved', async () => {
  const first = server(0)
  first.context.standbyObstacle = async () => 'the copy is behind'
  await run(14, first)
  expect([rebooted, await cordons(), warningOf(first)]).toEqual([[], '000', expect.stringContaining('is behind')])
  first.context.standbyObstacle = async () => undefined
  const status: Partial<VolumeState> = { primary: 'node-0', copies: ['node-1'] }
  showVolume(first, status)
  await run(2, first)
  status.handover = { to: 'node-1' }
  await run(1, first)
  expect([rebooted, await cordons()]).toEqual([[], '100'])
  status.primary = 'node-1'
  await run(1, first)
  expect(rebooted).toEqual([0])
})

test('a workload that the standby cannot run delays a reboot for only three days', async () => {
  const first = server(0)
  const { nowMs } = first.context
  let days = 0
  first.context.nowMs = () => nowMs() + days * 24 * 3600_000
  first.context.standbyObstacle = async (ignoresWorkloads) => (ignoresWorkloads ? undefined : 'no room')
  for (; days < 3; days++) await run(3, first)
  expect(rebooted).toEqual([])
  await run(3, first)
  expect(rebooted).toEqual([0])
})
