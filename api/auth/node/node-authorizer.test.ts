import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { qualifiedResource } from '../../object/status.ts'
import { requestPath } from '../../remote/request-path.ts'
import { edge, kubelet, outcome, podOn } from '../../remote/test/node-fixtures.ts'
import { clusterrolebindings, pods, secrets } from '../../schema/generated/resources.ts'
import { edgeReads } from './edge-rules.ts'

let t: TestServer
const apiGroup = 'rbac.authorization.k8s.io'

beforeAll(async () => {
  t = await startTestServer()
  for (const name of ['shop', 'office']) {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }]
    await t.client.resource(pods).create(podOn(name, name, { volumes }))
    await t.client.resource(secrets, 'default').create({ metadata: { name } })
  }
  const metadata = { name: 'mirror', annotations: { 'kubernetes.io/config.mirror': 'x' } }
  await t.client.resource(pods, 'default').create({ ...podOn('shop', 'office'), metadata })
  // None of this may reach an edge node.
  await t.client.resource(clusterrolebindings).create({
    metadata: { name: 'careless' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [
      { apiGroup, kind: 'Group', name: 'skein:edge-nodes' },
      { apiGroup, kind: 'User', name: 'system:node:bound' },
    ],
  })
})
afterAll(() => t.stop())

const isDenied = (result: string) => /^403 .*User "system:node:shop" cannot/.test(result)

/** Sends every verb to every resource and subresource. Returns the requests that were authorized. */
async function walk(namespace: string, name: string): Promise<Set<string>> {
  const allowed = new Set<string>()
  const ofObject = { get: 'GET', create: 'POST', update: 'PUT', patch: 'PATCH', delete: 'DELETE' }
  for (const served of t.api.registry.resources) {
    const resource = qualifiedResource(served)
    const path = requestPath(served, served.namespaced ? namespace : '')
    const requests = [path, requestPath(served)].flatMap((collection) =>
      ['', `fieldSelector=metadata.name=${name}`, `fieldSelector=spec.nodeName=${name}`].flatMap((query) => [
        [`list ${resource}`, 'GET', `${collection}?${query}`],
        [`watch ${resource}`, 'GET', `${collection}?watch=1&${query}`],
        [`deletecollection ${resource}`, 'DELETE', `${collection}?dryRun=All&${query}`],
      ]),
    )
    for (const below of ['', ...served.subresources.map((one) => `/${one.name}`)])
      for (const [verb, method] of Object.entries(ofObject)) {
        const target = verb === 'create' && below === '' ? path : `${path}/${name}${below}`
        requests.push([`${verb} ${resource}${below}`, method, `${target}?dryRun=All`])
      }
    for (const [what, method, target] of requests)
      if (!isDenied(await outcome(t, edge, method!, target!))) allowed.add(what!)
  }
  return allowed
}

const forAnyName = [
  // NodeRestriction checks the objects of these.
  'create csinodes.storage.k8s.io',
  'create events',
  'create nodes',
  'create persistentvolumes',
  'create podcertificaterequests.certificates.k8s.io',
  'create pods',
  'update events',
  'get clustertrustbundles.certificates.k8s.io',
  'get csidrivers.storage.k8s.io',
  'get endpointslices.discovery.k8s.io',
  'get ingressclasses.networking.k8s.io',
  'get namespaces',
  'get networkpolicies.networking.k8s.io',
  'get nodes',
  'get runtimeclasses.node.k8s.io',
  'get servicecidrs.networking.k8s.io',
  'get services',
  'get storageclasses.storage.k8s.io',
]
const writes = (...resources: string[]) => resources.flatMap((one) => [`update ${one}`, `patch ${one}`])
const [csiNodes, leases] = ['csinodes.storage.k8s.io', 'leases.coordination.k8s.io']
const forOwnNode = [...writes('nodes', 'nodes/status', csiNodes), `get ${csiNodes}`, `delete ${csiNodes}`]
const forOwnPod = [
  ...['pods', 'secrets', 'configmaps', 'persistentvolumeclaims', 'serviceaccounts'].map((one) => `get ${one}`),
  ...writes('pods/status', 'persistentvolumeclaims/status'),
  'delete pods',
  'create serviceaccounts/token',
]

test.each([
  ['default', 'office', []],
  ['default', 'shop', [...forOwnNode, ...forOwnPod]],
  ['kube-node-lease', 'office', [`create ${leases}`]],
  ['kube-node-lease', 'shop', [...forOwnNode, ...writes(leases), `create ${leases}`, `get ${leases}`]],
])(
  'with %s/%s, an edge node is denied every request that is not listed here',
  async (namespace, name, more) => {
    expect([...(await walk(namespace, name))].sort()).toEqual([...forAnyName, ...more].sort())
  },
  60_000,
)

test('an edge node is denied other paths and custom resources', async () => {
  const paths = [
    '/',
    '/api',
    '/metrics',
    '/healthz',
    '/openapi/v3',
    '/apis/example.com/v1/nodes/shop',
    '/api/v1/constructor/x',
    '/api/v1/watch/nodes/shop',
  ]
  for (const resource of Object.keys(edgeReads).filter((one) => /traefik|routes\./.test(one))) {
    const [plural, ...group] = resource.split('.')
    paths.push(`/apis/${group.join('.')}/v1/namespaces/default/${plural}/shop`)
  }
  for (const path of paths) expect(await outcome(t, edge, 'GET', path)).toSatisfy(isDenied)
})

test.each([
  ['namespaces/default/secrets/shop', true],
  ['namespaces/default/secrets?watch=1&fieldSelector=metadata.name=shop', true],
  ['namespaces/default/secrets/office', false],
  ['namespaces/default/secrets/missing', false],
  ['namespaces/default/secrets', false],
  ['secrets?fieldSelector=metadata.name=shop', false],
  ['pods?fieldSelector=spec.nodeName=shop', true],
  ['pods?fieldSelector=spec.nodeName!=shop', false],
  ['pods?fieldSelector=nonsense', false],
  ['pods?fieldSelector=&fieldSelector=spec.nodeName=shop', false],
  ['namespaces/default/pods/office?fieldSelector=spec.nodeName=shop', false],
  ['nodes?fieldSelector=metadata.name=shop', true],
  ['nodes', false],
  ['services', true],
])('a kubelet reads %s: %p', async (path, isAllowed) => {
  expect(await outcome(t, kubelet, 'GET', `/api/v1/${path}`)).toStartWith(isAllowed ? 'ok' : '403')
})

test('roles add to the permissions of a kubelet, and the name alone makes no node', async () => {
  const path = '/api/v1/namespaces/default/secrets/shop'
  expect(await outcome(t, { ...kubelet, name: 'system:node:bound' }, 'GET', path)).toBe('ok')
  expect(await outcome(t, { ...kubelet, groups: ['system:authenticated'] }, 'GET', path)).toStartWith('403')
})

test.each([
  ['shop', true],
  ['office', false],
])('an administrator asks whether an edge node may read the Secret %s', async (name, allowed) => {
  const headers = {
    'content-type': 'application/json',
    'impersonate-user': edge.name,
    'impersonate-group': edge.groups.join(', '),
  }
  const send = (path: string, init = {}) =>
    t.server.handle(new Request(`https://localhost${path}`, { headers, ...init }), {
      name: 'root',
      groups: ['system:masters'],
    })
  const body = JSON.stringify({
    spec: { resourceAttributes: { verb: 'get', resource: 'secrets', namespace: 'default', name } },
  })
  const review = await send('/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', { method: 'POST', body })
  expect([(await send('/api')).status, await review.json()]).toMatchObject([200, { status: { allowed } }])
})
