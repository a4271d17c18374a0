/** Every declared call, through a real API server, as each kind of caller. */

import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { noRevocations } from '../../../api/auth/revocations.ts'
import { edgeUser } from '../../../api/object/edge-node.ts'
import type { UserInfo } from '../../../api/object/user.ts'
import {
  clusterrolebindings,
  clusterroles,
  deployments,
  nodes,
  rolebindings,
} from '../../../api/schema/generated/resources.ts'
import type { PolicyRule } from '../../../api/schema/generated/types/rbac-v1.ts'
import type { AuditEvent } from '../../../api/server/audit/event.ts'
import { type DeclaredCall, declaredCalls } from '../../../test/checks/declared-calls.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { until } from '../../../test/lab/until.ts'
import { roleFor } from '../admin-call/policy.ts'
import { AdminRegistry, adminCall, handle } from '../admin-rpc.ts'
import { adminRoute, maxCallsOfUser } from './api-route.ts'
import { adminGroup, callsPath, encodeRequest, namespaceHeader } from './wire.ts'

setDefaultTimeout(120_000)

const calls = await declaredCalls()
const ran: string[] = []
const events: AuditEvent[] = []
const revoked = new Set(['rita'])
const listeners = new Set<() => void>()
let waiting = 0
const registry = new AdminRegistry([
  ...calls.map((call) =>
    handle({ ...call, kind: 'json' }, (request) => {
      ran.push(call.name)
      return request
    }),
  ),
  handle(adminCall('wait').streams(), async function* (_, signal) {
    waiting++
    const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve)).then(() => waiting--)
    yield 'begun'
    await aborted
  }),
])
let api: TestServer

beforeAll(async () => {
  const users = ['ann', 'bob', 'nadia', 'victor', 'rita', 'otto', 'vera', 'olga', 'eddie'].map(
    (name): [string, UserInfo] => [name, { name, groups: ['system:authenticated'] }],
  )
  api = await startTestServer({
    delegate: adminRoute({ registry }),
    tokens: new Map([...users, ['till', edgeUser({ name: 'till', podCidr: '10.42.9.0/24', address: '10.44.0.9' })]]),
    audit: { write: async (line) => events.push(JSON.parse(line)) > 0 },
    revocations: {
      ...noRevocations,
      revokedAtMs: (name) => (revoked.has(name) ? 1 : undefined),
      subscribe(listener) {
        listeners.add(listener)
        return () => listeners.delete(listener)
      },
    },
  })
  const role = (name: string, rule: PolicyRule) =>
    api.client.resource(clusterroles).create({ metadata: { name }, rules: [rule] })
  await role('all-calls', { apiGroups: [adminGroup], resources: ['*'], verbs: ['*'] })
  await role('read-all', { apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list', 'watch'] })
  for (const name of ['ann', 'bob', 'rita']) await bind(name, 'cluster-admin')
  await bind('nadia', 'cluster-admin', 'default')
  await bind('victor', 'system:aggregate-to-view')
  await bind('otto', 'all-calls')
  await bind('vera', 'skein:viewer')
  await bind('olga', 'skein:operator')
  await bind('eddie', 'edit', 'default')
})
afterAll(() => api.stop())

function bind(user: string, name: string, namespace?: string) {
  const bindings = namespace ? api.client.resource(rolebindings, namespace) : api.client.resource(clusterrolebindings)
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name }
  return bindings.create({ metadata: { name: `${user}-${name}` }, roleRef, subjects: [{ kind: 'User', name: user }] })
}

/** Adds the fields that the schema asks for, until it is satisfied. */
function validRequest(call: DeclaredCall) {
  const request: Record<string, unknown> = call.name === 'user-record' ? { certificatePem: api.adminTls.cert } : {}
  if (call.name === 'upgrade-start') {
    const file = { name: 'skein', kind: 'executable', target: 'linux-x64', sizeBytes: 1, sha256: 'a'.repeat(64) }
    request.spec = { manifest: JSON.stringify({ format: 1, version: '1.0.0', commit: 'a', files: [file] }) }
  }
  for (let tries = 0; tries < 50; tries++) {
    try {
      return call.request(request, '')
    } catch (error) {
      const [, path = '', type = ''] = /the field (\S+) .*?must be (.*)/.exec(String(error))!
      const samples: Record<string, unknown> = {
        'a string': 'x',
        'a number': 1,
        'true or false': false,
        'an array': [],
        'an object': {},
        bytes: Buffer.of(1),
      }
      const keys = path.split('.')
      keys.slice(0, -1).reduce((object, key) => object[key] as typeof request, request)[keys.at(-1)!] = samples[
        type
      ] ?? { revision: 1 }
    }
  }
  throw new Error(`no valid request was found for ${call.name}`)
}

function post(user: string | undefined, name: string, request = {}, headers = {}) {
  return fetch(`https://127.0.0.1:${api.server.ports[0]}${callsPath}${name}`, {
    method: 'POST',
    body: encodeRequest(request),
    headers: { ...(user && { authorization: `Bearer ${user}` }), ...headers },
    tls: { ca: api.authority.certificatePem },
  })
}

async function walk(user?: string) {
  ran.length = 0
  const statuses = new Set()
  for (const call of calls) {
    const response = await post(user, call.name, validRequest(call))
    await response.text()
    statuses.add(response.status)
  }
  return { ran: [...ran], statuses: [...statuses].sort() }
}

const changes = () => calls.filter((call) => !call.policy.isRead?.(validRequest(call) as never)).map(({ name }) => name)

test('an administrator can make every call, and each change is audited under her name', async () => {
  expect(calls.length).toBeGreaterThan(130)
  expect(await walk('ann')).toEqual({ ran: calls.map(({ name }) => name), statuses: [200] })
  const own = events.filter(({ user, stage }) => user.username === 'ann' && stage === 'ResponseComplete')
  expect(own.map(({ objectRef }) => objectRef?.name)).toEqual(changes())
})

test.each([
  ['an edge node', 'till', 403],
  ['a revoked administrator', 'rita', 401],
  ['an anonymous caller', undefined, 403],
])('%s can make no call', async (_, user, status) => {
  expect(await walk(user)).toEqual({ ran: [], statuses: [status] })
})

test.each(['nadia', 'victor', 'eddie'])(
  '%s, who names no namespace, learns only the name of the node',
  async (user) => {
    expect(await walk(user)).toEqual({ ran: ['node-name'], statuses: [200, 403] })
  },
)

test('the viewer and the operator have exactly the calls that are declared for them', async () => {
  const declared = (...roles: string[]) =>
    calls.filter(({ name, policy }) => roles.includes(roleFor(policy, !changed.includes(name)))).map(({ name }) => name)
  const changed = changes()
  expect((await walk('vera')).ran).toEqual(declared('viewer'))
  expect((await walk('olga')).ran).toEqual(declared('viewer', 'operator'))
  expect((await post('olga', 'node-restart', { force: true })).status).toBe(403)
  expect((await post('olga', 'snapshot-schedule', { keep: '1' })).status).toBe(403)
})

const inDefault = { [namespaceHeader]: 'default' }

test.each<[string, string, object, object, string]>([
  ['eddie', 'health', {}, inDefault, '"result":{"namespace":"default"}'],
  ['vera', 'health', {}, inDefault, '"result":{}'],
  ['eddie', 'volume-backup', { claim: 'default/data' }, {}, '"result":{"claim":"default/data","namespace":"default"}'],
  [
    'eddie',
    'volume-backup',
    { claim: 'bank/data' },
    inDefault,
    'the role operator, or the role edit in the namespace bank',
  ],
  ['eddie', 'volume-backup', { claim: 'bank/data', namespace: 'default' }, {}, 'two different namespaces'],
  ['eddie', 'volume-backup?namespace=default', { claim: 'bank/data' }, {}, 'two different namespaces'],
  ['eddie', 'volume-backup', { claim: 'default/../bank' }, inDefault, 'needs the role operator'],
  ['eddie', 'volume-backup', {}, inDefault, 'needs the role operator'],
  ['victor', 'volume-backup', { claim: 'default/data' }, {}, 'needs the role operator, or the role edit'],
  ['eddie', 'health', { namespace: 'bank' }, inDefault, 'the role viewer, or the role view in the namespace bank'],
  ['eddie', 'health', { namespace: '' }, inDefault, 'is not valid'],
  ['eddie', 'health?node=other', {}, inDefault, 'needs the role viewer'],
  ['eddie', 'usage', { node: 'one' }, inDefault, 'needs the role viewer'],
  ['eddie', 'log-search', { namespace: 'default', text: 'a' }, {}, '"result":{"namespace":"default","text":"a"}'],
  ['eddie', 'log-search', { namespace: 'bank' }, inDefault, 'the role view in the namespace bank'],
  ['vera', 'log-search', { namespace: 'default' }, {}, 'the role view in the namespace default'],
  ['vera', 'log-search?node=other', { namespace: 'default' }, {}, 'lacks the role cluster-admin'],
  ['eddie', 'node-list', {}, inDefault, 'needs the role viewer.'],
  ['vera', 'node-restart', {}, {}, 'needs the role operator.'],
  ['olga', 'notify-remove', { name: 'ops' }, {}, 'needs the role cluster-admin.'],
  ['olga', 'node-log', {}, {}, 'lacks the role cluster-admin'],
])('%s calls %s %j', async (user, name, request, headers, expected) => {
  expect(await (await post(user, name, request, headers)).text()).toContain(expected)
})

test('an operator cordons and restarts, and changes nothing else of a Node or a workload', async () => {
  await api.client.resource(nodes).create({ metadata: { name: 'one' } })
  const [labels, containers] = [{ app: 'web' }, [{ name: 'web', image: 'web' }]]
  const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } }
  await api.client.resource(deployments, 'default').create({ metadata: { name: 'web' }, spec })
  const send = async (user: string, path: string, body: object, type = 'strategic-merge-patch+json') => {
    const headers = { authorization: `Bearer ${user}`, 'content-type': `application/${type}` }
    const init = { method: 'PATCH', body: JSON.stringify(body), headers, tls: { ca: api.authority.certificatePem } }
    return (await fetch(`https://127.0.0.1:${api.server.ports[0]}${path}?fieldManager=any`, init)).status
  }
  const [node, web] = ['/api/v1/nodes/one', '/apis/apps/v1/namespaces/default/deployments/web']
  const cordon = { spec: { unschedulable: true } }
  const metadata = { annotations: { 'kubectl.kubernetes.io/restartedAt': '2030-01-01T00:00:00+01:00' } }
  expect([await send('olga', node, cordon), await send('olga', web, { spec: { template: { metadata } } })]).toEqual([
    200, 200,
  ])
  expect([
    await send('vera', node, cordon),
    await send('olga', node, { ...cordon, metadata: { labels } }),
    await send('olga', node, cordon, 'apply-patch+yaml'),
    await send('olga', `${node}/status`, cordon),
    await send('olga', web, { spec: { template: { metadata, spec: { hostPID: true } } } }),
  ]).toEqual(Array(5).fill(403))
})

test('neither role reads what may hold a credential, and only the operator writes', async () => {
  for (const [name, changing] of [
    ['skein:viewer', ''],
    [
      'skein:operator',
      'create calls,cordon nodes,create pods/eviction,restart daemonsets,restart deployments,restart statefulsets',
    ],
  ] as const) {
    const { rules = [] } = await api.client.resource(clusterroles).get(name)
    const grants = rules.flatMap(({ verbs, resources = [], resourceNames = [] }) =>
      verbs.flatMap((verb) => resources.map((resource) => ({ text: `${verb} ${resource}`, resourceNames }))),
    )
    expect(grants.flatMap(({ text }) => (/^(get|list|watch) /.test(text) ? [] : text)).join()).toBe(changing)
    const risky = /\*|secrets|configmaps|helmchart|sitestacks|upgrades|^get .*\//
    expect(grants.filter(({ text, resourceNames }) => risky.test(text) && resourceNames.length === 0)).toEqual([])
  }
})

test('a role that reads all resources changes nothing, and gets no keys, logs or old Secrets', async () => {
  await bind('victor', 'read-all')
  const { ran } = await walk('victor')
  expect(ran).toContain('site-list')
  expect(
    ran.filter((name) => changes().includes(name) || /^(history|support|audit|conflicts|node-log)/.test(name)),
  ).toEqual([])
})

test('a role with all calls makes only these changes, none of which amounts to root', async () => {
  const { ran } = await walk('otto')
  expect(
    changes()
      .filter((name) => ran.includes(name))
      .join(' '),
  ).toBe(
    'certificate-add-issuer certificate-remove-issuer node-drain-remove node-restart notify-add notify-remove notify-test pool-add pool-remove snapshot-check snapshot-take token-revoke volume-backup volume-backup-verify volumes-promote volumes-purge warning-acknowledge warning-unacknowledge',
  )
  expect((await post('otto', 'volumes-promote', { volume: 'a', force: true })).status).toBe(403)
  expect((await post('otto', 'call-of-a-later-release?node=other')).status).toBe(403)
  expect((await post('ann', 'keys-retire', {}, { 'impersonate-user': 'otto' })).status).toBe(403)
})

test('a join token that is given instead of its ID is not audited', async () => {
  for (const id of ['3f9a1c0b7d2e', 'skein1.hush']) await (await post('ann', 'token-revoke', { id })).text()
  expect(JSON.stringify(events).match(/3f9a1c0b7d2e|hush/g)).toEqual(['3f9a1c0b7d2e', '3f9a1c0b7d2e'])
})

test('dryRun is refused, not ignored', async () => {
  expect((await post('ann', 'keys-retire?dryRun=All')).status).toBe(400)
})

test("a user's calls are limited, and end when the user is revoked", async () => {
  const responses = await Promise.all(Array.from({ length: maxCallsOfUser }, () => post('bob', 'wait')))
  expect([waiting, (await post('bob', 'wait')).status]).toEqual([maxCallsOfUser, 429])
  revoked.add('bob')
  for (const listener of [...listeners]) listener()
  for (const response of responses) expect(await response.text()).not.toContain('isDone')
  expect(waiting).toBe(0)
  revoked.delete('bob')
  await until('the calls are no longer counted', async () => (await post('bob', 'time-show')).ok)
})
