import { afterAll, expect, test } from 'bun:test'
import { drainAndRemoveCall } from '../../agent/cluster/rpc.ts'
import { scheduleCall } from '../../agent/feature/data/backup/rpc.ts'
import { restoreCall, volumeScheduleCall } from '../../agent/feature/data/backup/volume/model/rpc.ts'
import { handle } from '../../agent/framework/admin-rpc.ts'
import { Reconciler } from '../../agent/framework/reconciler.ts'
import { configmaps, serviceaccounts } from '../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../mesh/clock/clock.ts'
import { Membership } from '../../mesh/identity/membership.ts'
import { silentLogger as log } from '../../mesh/logger/logger.ts'
import { until } from '../lab/until.ts'
import { startHistoryCluster } from './history-cluster.ts'

// What the handlers of skein's commands write is the administrator's change. The handlers here stand for any feature's.

const t = await startHistoryCluster()
const membership = await Membership.open({ store: t.store, peer: 'a', clock, log })
afterAll(async () => {
  membership.stop()
  await t.stop()
})

const api = t.api.client('system:skein:feature').resource(configmaps, 'default')
const create = async (name: string) => void (await api.create({ metadata: { name } }))
const names = async () => (await api.list()).items.map(({ metadata }) => metadata!.name).join(' ')
const background = new Reconciler({ reconcile: () => create('background'), failed() {}, retry: 1000 })
const ended = Promise.withResolvers<void>()
let late: Promise<void>

t.adminCalls.add([
  handle(scheduleCall, async () => {
    await create('schedule')
    await background.runNow()
    late = ended.promise.then(() => create('late'))
    return { every: '7h', keep: '7' }
  }),
  handle(volumeScheduleCall, async () => {
    await create('volumes')
    return { enabled: true, problems: [] }
  }),
  handle(restoreCall, async function* () {
    await create('restored')
    yield {}
  }),
  handle(drainAndRemoveCall, async function* () {
    yield 'cordoned'
    const changes = [{ key: '/mesh/test', value: Buffer.from('{"format":1}') }]
    await membership.change('a node is removed', () => ({ changes, preconditions: [], value: undefined }))
    yield 'removed'
    await create('node')
  }),
])

test('undo --last reverts all calls of a skein command, and neither the command before it nor background work', async () => {
  await t.must('create', 'configmap', 'earlier')
  await t.told('backup', 'schedule', '--every', '7h', '--volumes')
  ended.resolve()
  await late
  expect(await t.told('log', 'cm/schedule')).toContain('skein:root')
  await t.told('undo', '--last', '--yes')
  expect(await names()).toBe('background earlier kube-root-ca.crt late')
})

test('it refuses a command that has changed more than objects', async () => {
  await t.must('create', 'configmap', 'unrelated')
  await t.told('node', 'remove', 'b', '--drain')
  expect(await t.refusal('undo', '--last', '--yes')).toContain('is from skein node remove, which cannot be undone')
  expect(await names()).toContain('unrelated')
  await t.told('volumes', 'restore', 'shop/data', '--replace')
  expect(await t.refusal('undo', '--last', '--yes')).toContain('restore, which cannot be undone')
})

test('an object that a controller has created again gets its content back', async () => {
  const accounts = t.api.client('test').resource(serviceaccounts, 'default')
  await t.must('label', 'serviceaccount', 'default', 'region=north')
  await t.must('delete', 'serviceaccount', 'default', '--wait=false')
  await until('it is created again', async () => (await accounts.list()).items.length > 0)
  await t.told('undo', '--last', '--yes')
  expect((await accounts.get('default')).metadata!.labels).toEqual({ region: 'north' })
})
