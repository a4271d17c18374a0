import { afterAll, beforeAll, beforeEach, expect, test } from 'bun:test'
import { clusterrolebindings, clusterroles, rolebindings } from '../../../../../api/schema/generated/resources.ts'
import type { PolicyRule } from '../../../../../api/schema/generated/types/rbac-v1.ts'
import type { AuditEvent } from '../../../../../api/server/audit/event.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { startTestServer, type TestServer } from '../../../../../test/kubectl/test-server.ts'
import { until } from '../../../../../test/lab/until.ts'
import * as cluster from '../../../../cluster/rpc.ts'
import { adminRoute } from '../../../../framework/admin-api/api-route.ts'
import { AdminRefusal, AdminRegistry, handle } from '../../../../framework/admin-rpc.ts'
import * as backup from '../../../data/backup/rpc.ts'
import type { TransferUpdate, VolumeBackups } from '../../../data/backup/shared/responses.ts'
import * as volumeBackup from '../../../data/backup/volume/model/rpc.ts'
import { listRoutesCall } from '../../../network/ingress/rpc.ts'
import { listPoolsCall } from '../../../network/load-balancer/rpc.ts'
import type { PoolsInUse } from '../../../network/load-balancer/shared/responses.ts'
import { listCertificatesCall } from '../../../network/site-certificates/rpc.ts'
import * as alerts from '../../alerts/rpc.ts'
import type { JoinToken, Member } from '../../node-removal/shared/responses.ts'
import { adminGroup, type CallLine } from '../model/admin-calls.ts'
import { sessionHeader } from '../model/protocol.ts'
import { type DashboardServer, startDashboardServer } from './dashboard-server.ts'
import { Sessions } from './sessions.ts'

// The compiler checks that the views read only fields that the calls return.
cluster.listNodesCall.response satisfies [Member[]] | undefined
cluster.listTokensCall.response satisfies [JoinToken[]] | undefined
listPoolsCall.response satisfies [PoolsInUse] | undefined
volumeBackup.listBackupsCall.response satisfies [VolumeBackups] | undefined
volumeBackup.restoreCall.item satisfies [TransferUpdate] | undefined

const events: AuditEvent[] = []
const route = (kind: string, name: string) => ({ kind, name, hosts: [], addresses: [], problems: [] })
const certificate = (secret: string) => ({ secret, names: [], signer: '', ends: '' })
let drainCancelled = Promise.withResolvers<void>()
const admin = new AdminRegistry([
  handle(backup.scheduleCall, ({ keep = '7' }) => ({ every: '1d', keep })),
  handle(backup.pruneSnapshotsCall, () => ({ problems: [] })),
  handle(cluster.createTokenCall, () => ({ token: 'hidden' })),
  handle(alerts.addReceiverCall, () => Promise.reject(new AdminRefusal('ops already exists'))),
  handle(listRoutesCall, () => [
    route('Ingress', 'default/a'),
    route('Gateway', 'default/b'),
    route('Ingress', 'default2/c'),
  ]),
  handle(listCertificatesCall, () => ({
    issuers: [{ name: 'ca', server: '', domains: [] }],
    certificates: ['default/a', 'default2/c'].map(certificate),
  })),
  handle(cluster.drainAndRemoveCall, async function* (_, signal) {
    signal.addEventListener('abort', () => drainCancelled.resolve())
    yield 'cordoned'
    await drainCancelled.promise
  }),
])
let api: TestServer
let sessions: Sessions
let dashboard: DashboardServer

beforeAll(async () => {
  api = await startTestServer({
    delegate: adminRoute({ registry: admin }),
    audit: { write: async (line: string) => events.push(JSON.parse(line)) > 0 },
  })
  const { gateway } = api.server
  const clock = { nowMs: () => Date.now(), monotonicMs: () => performance.now() }
  sessions = new Sessions(gateway, clock, () => [])
  dashboard = startDashboardServer({
    gateway,
    sessions,
    clock,
    files: {},
    host: '127.0.0.1',
    port: 0,
    log: silentLogger,
    names: { cluster: 'test', node: 'one' },
    meshLines: () => new Blob([]).stream(),
  })
}, 120_000)

beforeEach(() => {
  drainCancelled = Promise.withResolvers()
})

afterAll(async () => {
  await dashboard.stop()
  await api.stop()
})

const signIn = (name: string, groups = ['system:masters']) =>
  sessions.signIn({ link: sessions.link({ name, groups }) }, '')

async function userWith(name: string, rule: PolicyRule, namespace?: string): Promise<string> {
  await api.client.resource(clusterroles).create({ metadata: { name }, rules: [rule] })
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name }
  const binding = { metadata: { name }, roleRef, subjects: [{ kind: 'User', name }] }
  await (namespace ? api.client.resource(rolebindings, namespace) : api.client.resource(clusterrolebindings)).create(
    binding,
  )
  return signIn(name, [])
}

function post(secret: string, name: string, body: unknown, signal?: AbortSignal): Promise<Response> {
  const headers = { 'content-type': 'application/json', [sessionHeader]: secret }
  return fetch(`http://127.0.0.1:${dashboard.port}/admin/${name}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
    signal,
  })
}

/** The result, or the status of a refusal. */
async function call(secret: string, name: string, body: unknown = {}): Promise<unknown> {
  const response = await post(secret, name, body)
  const lines = (await response.text()).trim().split('\n')
  if (!response.ok) return response.status
  const { result, error }: CallLine = Object.assign({}, ...lines.map((line) => JSON.parse(line)))
  return error?.code ?? result
}

test('a role that grants tokens keeps working in the dashboard, and gains no other call or field', async () => {
  const secret = await userWith('operator', { apiGroups: [adminGroup], resources: ['calls'], verbs: ['*'] })
  expect(await call(secret, 'token-create', { ttlMs: 1, uses: 1 })).toEqual({ token: 'hidden' })
  expect(await call(secret, 'snapshot-prune')).toBe(403)
  for (const body of [{ keep: '1', other: true }, { keep: '1'.repeat(3000) }])
    expect(await call(secret, 'snapshot-schedule', body)).toBe(403)
})

test('invalid calls are refused', async () => {
  const secret = await signIn('root')
  expect(await call(secret, 'constructor')).toBe(404)
  for (const body of [[], null, { keep: 3 }]) expect(await call(secret, 'snapshot-schedule', body)).toBe(400)
  expect(await call('', 'pool-list')).toBe(401)
})

test('RBAC distinguishes calls, and reading from changing', async () => {
  const secret = await userWith('reader', {
    apiGroups: [adminGroup],
    resources: ['calls'],
    verbs: ['get'],
    resourceNames: ['snapshot-schedule'],
  })
  expect(await call(secret, 'snapshot-schedule')).toEqual({ every: '1d', keep: '7' })
  expect(await call(secret, 'snapshot-schedule', { keep: '1' })).toBe(403)
  expect(await call(secret, 'ingress-list')).toBe(403)
  expect(events.filter(({ user }) => user.username === 'reader')).toMatchObject([{ responseStatus: { code: 403 } }])
})

test('all permissions in a namespace give only its Ingresses and certificates', async () => {
  const secret = await userWith('tenant', { apiGroups: ['*'], resources: ['*'], verbs: ['*'] }, 'default')
  expect(await call(secret, 'ingress-list?namespace=default')).toEqual([route('Ingress', 'default/a')])
  expect(await call(secret, 'certificate-list?namespace=default')).toEqual({
    issuers: [],
    certificates: [certificate('default/a')],
  })
  for (const name of ['token-create', 'ingress-list', 'ingress-list?namespace=default2'])
    expect(await call(secret, name)).toBe(403)
  for (const name of ['token-create?namespace=default', 'ingress-list?namespace=default/pods'])
    expect(await call(secret, name)).toBe(400)
})

test('the audit log has the user, the request and the outcome, but no secret', async () => {
  const secret = await signIn('ann')
  await call(secret, 'token-create', { ttlMs: 1, uses: 1 })
  await call(secret, 'notify-add', { name: 'ops', settings: { password: 'hidden' } })
  const completed = () => events.filter(({ user, stage }) => user.username === 'ann' && stage === 'ResponseComplete')
  await until('both calls are logged', async () => completed().length === 2)
  expect(completed()).toMatchObject([
    { verb: 'create', objectRef: { resource: 'calls', name: 'token-create' }, responseStatus: { code: 200 } },
    { annotations: { [`${adminGroup}/request`]: 'notify-add {"name":"ops"}' }, responseStatus: { code: 400 } },
  ])
  expect(JSON.stringify(events)).not.toContain('hidden')
})

test.each(['disconnects', 'signs out'])(
  'a running call is cancelled when its user %s',
  async (how) => {
    const secret = await signIn('bob')
    const connection = new AbortController()
    const response = await post(secret, 'node-drain-remove', { name: 's2', timeoutMs: 1 }, connection.signal)
    if (how === 'disconnects') connection.abort()
    else sessions.end((await sessions.find(secret, '')).session)
    await drainCancelled.promise
    expect(await response.text().catch(() => '')).not.toContain('isDone')
  },
  60_000,
)
