import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { clusterrolebindings, clusterroles } from '../../schema/generated/resources.ts'

let t: TestServer
const group = 'rbac.authorization.k8s.io'
const writing = { verbs: ['create', 'update', 'patch'], apiGroups: [group], resources: ['clusterroles'] }
const gathering = { clusterRoleSelectors: [{ matchLabels: { gather: 'yes' } }] }

beforeAll(async () => {
  t = await startTestServer()
  const escalating = { verbs: ['escalate'], apiGroups: [group], resources: ['clusterroles'], resourceNames: ['theirs'] }
  await grant('one-role', [writing, escalating])
  await grant('all', [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }])
  await grant('writer', [writing])
})
afterAll(() => t.stop())

async function grant(name: string, rules: object[]): Promise<void> {
  await t.client.resource(clusterroles).create({ metadata: { name }, rules } as never)
  await t.client.resource(clusterrolebindings).create({
    metadata: { name },
    roleRef: { apiGroup: group, kind: 'ClusterRole', name },
    subjects: [{ apiGroup: group, kind: 'User', name }],
  })
}

async function ask(as: string, method: string, path: string, body: object): Promise<number> {
  const headers = {
    'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    'impersonate-user': as,
  }
  const init = { method, headers, body: JSON.stringify(body) }
  return (await t.fetch(`/apis/${group}/v1/clusterroles${path}`, init)).status
}

const secrets = [{ verbs: ['get'], apiGroups: [''], resources: ['secrets'] }]

test('who may escalate one role by its name makes no other, and not that one', async () => {
  expect(await ask('one-role', 'POST', '', { metadata: { name: 'theirs' }, rules: secrets })).toBe(403)
  await t.client.resource(clusterroles).create({ metadata: { name: 'theirs' }, rules: [] })
  expect(await ask('one-role', 'PATCH', '/theirs', { rules: secrets })).toBe(200)
  expect(await ask('one-role', 'PATCH', '/writer', { rules: secrets })).toBe(403)
})

test('only who may do everything gathers roles, or ends that', async () => {
  expect(await ask('all', 'POST', '', { metadata: { name: 'gathering' }, aggregationRule: gathering })).toBe(201)
  expect(await ask('writer', 'POST', '', { metadata: { name: 'g' }, aggregationRule: gathering })).toBe(403)
  expect(await ask('writer', 'PATCH', '/gathering', { aggregationRule: null })).toBe(403)
})

test('finalizers and owners of a role are not its rules', async () => {
  await t.client
    .resource(clusterroles)
    .create({ metadata: { name: 'kept', finalizers: ['example.com/a'] }, rules: secrets as never })
  expect(await ask('writer', 'PATCH', '/kept', { metadata: { labels: { a: 'b' } } })).toBe(403)
  expect(await ask('writer', 'PATCH', '/kept', { metadata: { finalizers: null } })).toBe(200)
})
