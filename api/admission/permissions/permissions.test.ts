import { afterAll, beforeAll, expect, test } from 'bun:test'
import { certificateRequest } from '../../../test/kubectl/certificate-request.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { ensurePriorityClasses } from '../../auth/bootstrap.ts'
import { clusterrolebindings, clusterroles, configmaps, deployments } from '../../schema/generated/resources.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
  await ensurePriorityClasses(t.client)
  await grant('patcher', [{ verbs: ['patch', 'update'], apiGroups: ['*'], resources: ['*'] }])
  await grant('maker', [{ verbs: ['patch', 'create'], apiGroups: ['*'], resources: ['*'] }])
  const certificates = { apiGroups: ['certificates.k8s.io'] }
  const approving = { ...certificates, verbs: ['update'], resources: ['certificatesigningrequests/approval'] }
  const signer = { ...certificates, verbs: ['approve'], resources: ['signers'], resourceNames: ['example.com/*'] }
  await grant('half-approver', [approving])
  await grant('approver', [approving, signer])
})
afterAll(() => t.stop())

async function grant(name: string, rules: object[]): Promise<void> {
  await t.client.resource(clusterroles).create({ metadata: { name }, rules } as never)
  await t.client.resource(clusterrolebindings).create({
    metadata: { name },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name }],
  })
}

// biome-ignore lint/suspicious/noExplicitAny: answers are looked into freely here.
type Any = any

async function ask(method: string, path: string, body?: object, init: { as?: string; type?: string } = {}) {
  const headers: Record<string, string> = { 'content-type': init.type ?? 'application/json' }
  if (init.as) headers['impersonate-user'] = init.as
  const response = await t.fetch(path, { method, headers, body: body && JSON.stringify(body) })
  return { code: response.status, warning: response.headers.get('warning'), body: (await response.json()) as Any }
}

const merge = 'application/merge-patch+json'
const maps = '/api/v1/namespaces/default/configmaps'

test('an apply that creates needs the right to create', async () => {
  const apply = (name: string, as: string, query = '') => {
    const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: as } }
    const type = 'application/apply-patch+yaml'
    return ask('PATCH', `${maps}/${name}?fieldManager=${as}&force=true${query}`, body, { as, type })
  }
  for (const query of ['', '&dryRun=All']) {
    expect(await apply('new', 'patcher', query)).toMatchObject({
      code: 403,
      body: {
        reason: 'Forbidden',
        message:
          'configmaps "new" is forbidden: User "patcher" cannot create resource "configmaps" in API group "" in the namespace "default"',
      },
    })
  }
  expect((await ask('GET', `${maps}/new`)).code).toBe(404)
  expect((await apply('new', 'maker')).code).toBe(201)
  expect((await apply('new', 'patcher')).code).toBe(200)
  expect((await t.client.resource(configmaps, 'default').get('new')).data).toEqual({ a: 'patcher' })
})

test('who may change pods can neither place them nor look inside', async () => {
  const pods = '/api/v1/namespaces/default/pods'
  const spec = { containers: [{ name: 'c', image: 'i' }] }
  const looking = { ephemeralContainers: [{ name: 'd', image: 'i' }] }
  expect((await ask('POST', pods, { metadata: { name: 'p' }, spec: { ...spec, ...looking } })).code).toBe(422)
  expect((await ask('POST', pods, { metadata: { name: 'p' }, spec })).code).toBe(201)
  for (const change of [looking, { nodeName: 'n' }]) {
    expect((await ask('PATCH', `${pods}/p`, { spec: change }, { as: 'patcher', type: merge })).code).toBe(422)
  }
  expect((await ask('PATCH', `${pods}/p/ephemeralcontainers`, { spec: looking }, { type: merge })).code).toBe(200)
})

test('a write of the status changes neither spec nor the metadata that upstream keeps', async () => {
  const labels = { app: 'a' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const spec = { selector: { matchLabels: labels }, template }
  await t.client.resource(deployments, 'default').create({ metadata: { name: 'd', labels }, spec })
  const change = { metadata: { labels: { app: 'b', more: 'c' } }, spec: { replicas: 7 }, status: { replicas: 3 } }
  const path = '/apis/apps/v1/namespaces/default/deployments/d/status'
  const { body } = await ask('PATCH', path, change, { type: merge })
  expect(body).toMatchObject({ metadata: { labels }, spec: { replicas: 1 }, status: { replicas: 3 } })
  expect(body.metadata.labels.more).toBeUndefined()
})

test('a Pod Security level that there is not is refused', async () => {
  const enforce = 'pod-security.kubernetes.io/enforce'
  const make = (name: string, labels: object) => ask('POST', '/api/v1/namespaces', { metadata: { name, labels } })
  expect((await make('a', { [enforce]: 'strict' })).body).toMatchObject({
    code: 422,
    message: `Namespace "a" is invalid: metadata.labels[${enforce}]: Invalid value: "strict": must be one of privileged, baseline, restricted`,
  })
  expect((await make('a', { [`${enforce}-version`]: '1.30' })).code).toBe(422)
  const good = await make('a', { [enforce]: 'restricted', [`${enforce}-version`]: 'v1.30' })
  expect(good).toMatchObject({ code: 201, warning: null })
  const relabel = (labels: object) => ask('PATCH', '/api/v1/namespaces/a', { metadata: { labels } }, { type: merge })
  expect((await relabel({ [enforce]: 'Restricted' })).code).toBe(422)
  expect(await relabel({ other: 'x' })).toMatchObject({ code: 200, warning: null })
})

const requests = '/apis/certificates.k8s.io/v1/certificatesigningrequests'

test('who requests a certificate is written down by the server, and stays', async () => {
  const forged = { username: 'root', uid: '0', groups: ['system:masters'], extra: { a: ['b'] } }
  const spec = {
    request: await certificateRequest('CN=maker'),
    signerName: 'example.com/a',
    usages: ['client auth'],
    ...forged,
  }
  const made = await ask('POST', requests, { metadata: { name: 'r' }, spec }, { as: 'maker' })
  expect(made.body.spec).toMatchObject({ username: 'maker', groups: ['system:authenticated'] })
  expect(made.body.spec.uid ?? made.body.spec.extra).toBeUndefined()
  const changed = await ask('PATCH', `${requests}/r`, { spec: { ...forged, request: 'eQ==' } }, { type: merge })
  expect(changed).toMatchObject({ code: 200, body: { spec: made.body.spec } })

  const approved = { conditions: [{ type: 'Approved', status: 'True', reason: 'r', message: 'm' }] }
  expect(await ask('PATCH', `${requests}/r/status`, { status: approved }, { type: merge })).toMatchObject({
    code: 422,
    body: { details: { causes: [{ field: 'status.conditions' }] } },
  })
  const approve = (as: string) => ask('PUT', `${requests}/r/approval`, { ...made.body, status: approved }, { as })
  expect((await approve('half-approver')).body.message).toBe(
    'certificatesigningrequests.certificates.k8s.io "r" is forbidden: user not permitted to approve requests with signerName "example.com/a"',
  )
  expect(await approve('approver')).toMatchObject({ code: 200, body: { status: approved, spec: made.body.spec } })
  const taken = await ask('PATCH', `${requests}/r/approval`, { status: { conditions: [] } }, { type: merge })
  expect(taken.code).toBe(422)
  const note = { metadata: { annotations: { by: 'me' } }, spec: { request: 'eQ==' } }
  const noted = await ask('PATCH', `${requests}/r/approval`, note, { type: merge })
  expect(noted).toMatchObject({ code: 200, body: { ...note, spec: made.body.spec, status: approved } })
})

test('nobody requests a certificate of those who may do everything', async () => {
  const request = async (subject: string, signerName: string) => {
    const spec = { request: await certificateRequest(subject), signerName, usages: ['client auth'] }
    const body = { metadata: { generateName: 'r-' }, spec }
    return (await ask('POST', requests, body, { as: 'maker' })).code
  }
  const signer = 'kubernetes.io/kube-apiserver-client'
  expect(await request('CN=eve, O=cooks, O=system:masters', signer)).toBe(403)
  expect(await request('CN=eve, O=cooks', signer)).toBe(201)
  expect(await request('CN=eve, O=system:masters', 'example.com/a')).toBe(201)
})

test("the system's priority classes can neither go nor get another value", async () => {
  const classes = '/apis/scheduling.k8s.io/v1/priorityclasses'
  for (const name of ['system-node-critical', 'system-cluster-critical']) {
    expect(await ask('DELETE', `${classes}/${name}`)).toMatchObject({
      code: 403,
      body: {
        message: `priorityclasses.scheduling.k8s.io "${name}" is forbidden: this is a system priority class and cannot be deleted`,
      },
    })
    expect((await ask('PATCH', `${classes}/${name}`, { value: 1 }, { type: merge })).code).toBe(422)
  }
  expect(await ask('POST', classes, { metadata: { name: 'system-mine' }, value: 5 })).toMatchObject({
    code: 422,
    body: { details: { causes: [{ field: 'metadata.name' }] } },
  })
  expect((await ask('POST', classes, { metadata: { name: 'mine' }, value: 5 })).code).toBe(201)
  expect((await ask('DELETE', `${classes}/mine`)).code).toBe(200)
})
