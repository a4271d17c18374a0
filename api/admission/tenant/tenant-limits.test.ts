import { afterAll, beforeAll, expect, test } from 'bun:test'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { messageOf } from '../../../test/lab/failure.ts'
import { until } from '../../../test/lab/until.ts'
import {
  clusterrolebindings,
  clusterroles,
  customresourcedefinitions,
  namespaces,
  pods,
  priorityclasses,
  rolebindings,
} from '../../schema/generated/resources.ts'
import type { PodSpec } from '../../schema/generated/types/core-v1.ts'
import type { Subject } from '../../schema/generated/types/rbac-v1.ts'

let t: TestServer

const apiGroup = 'rbac.authorization.k8s.io'
const account = (namespace: string, name = 'robot'): string => `system:serviceaccount:${namespace}:${name}`

async function bind(role: string, subject: Subject, namespace?: string): Promise<void> {
  const binding = {
    metadata: { generateName: 'test-' },
    roleRef: { apiGroup, kind: 'ClusterRole', name: role },
    subjects: [subject],
  }
  if (namespace) await t.client.resource(rolebindings, namespace).create(binding)
  else await t.client.resource(clusterrolebindings).create(binding)
}

async function addCrd(group: string, kind: string): Promise<void> {
  const plural = `${kind.toLowerCase()}s`
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const spec = { group, scope: 'Namespaced', names: { kind, plural }, versions }
  const all = t.client.resource(customresourcedefinitions)
  const crd = await all.create({ metadata: { name: `${plural}.${group}` }, spec })
  // No controller runs here.
  const conditions = [{ type: 'Established', status: 'True' }]
  await all.updateStatus({ ...crd, status: { acceptedNames: crd.spec.names, conditions, storedVersions: ['v1'] } })
  await until(`${plural} are served`, async () => (await t.fetch(`/apis/${group}/v1/${plural}`)).ok)
}

beforeAll(async () => {
  t = await startTestServer()
  await t.client.resource(priorityclasses).create({ metadata: { name: 'system-node-critical' }, value: 2_000_001_000 })
  for (const name of ['team', 'granted', 'staging', 'addon', 'owned'])
    await t.client.resource(namespaces).create({ metadata: { name } })
  await t.client.resource(clusterroles).create({
    metadata: { name: 'workflows', labels: { [`${apiGroup}/aggregate-to-edit`]: 'true' } },
    rules: [{ apiGroups: ['example.com'], resources: ['workflows'], verbs: ['create'] }],
  })
  await addCrd('example.com', 'Workflow')
  await addCrd('example.com', 'Storage')
  await addCrd('skein.local', 'SiteDeployment')
  for (const namespace of ['team', 'granted']) await bind('edit', { kind: 'User', name: 'ann' }, namespace)
  await bind('admin', { kind: 'Group', name: 'sso:developers' }, 'team')
  await bind('cluster-admin', { kind: 'User', name: 'owen' }, 'owned')
  await bind('cluster-admin', { kind: 'User', name: 'alice' })
  for (const namespace of ['team', 'staging', 'addon'])
    await bind('edit', { kind: 'ServiceAccount', namespace, name: 'robot' }, namespace)
  await bind('edit', { kind: 'ServiceAccount', namespace: 'team', name: 'robot' }, 'staging')
  await bind('edit', { kind: 'ServiceAccount', namespace: 'addon', name: 'operator' })
})
afterAll(() => t.stop())

/** Returns the message of a refusal, or `ok`. A group follows the user's name after a space. */
async function send(user: string, method: string, path: string, body: object): Promise<string> {
  const [name = '', group] = user.split(' ')
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
  const headers = { 'content-type': type, 'impersonate-user': name, ...(group && { 'impersonate-group': group }) }
  const response = await t.fetch(path, { method, headers, body: JSON.stringify(body) })
  const { message } = (await response.json()) as { message?: string }
  return response.ok ? 'ok' : message!
}

const plain: PodSpec = { containers: [{ name: 'main', image: 'app' }] }
const onHost: PodSpec = { ...plain, volumes: [{ name: 'host', hostPath: { path: '/' } }] }
const critical: PodSpec = { ...plain, priorityClassName: 'system-node-critical' }
const camera: PodSpec = {
  containers: [{ ...plain.containers[0]!, resources: { limits: { 'device.skein/video': '1' } } }],
}
const refused = expect.stringContaining('violates PodSecurity "baseline:latest": hostPath')
const metadata = { name: 'a' }
const labels = { app: 'a' }
const workload = (spec: PodSpec) => ({ selector: { matchLabels: labels }, template: { metadata: { labels }, spec } })
const ownedBy = (kind: string) => ({
  ...metadata,
  ownerReferences: [{ apiVersion: 'example.com/v1', kind, name: 'a', uid: 'a', controller: true }],
})
const createPod = (user: string, namespace: string, spec: PodSpec, meta: object = metadata): Promise<string> =>
  send(user, 'POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, { metadata: meta, spec })
const changeNamespace = (user: string, name: string, change: object): Promise<string> =>
  send(user, 'PATCH', `/api/v1/namespaces/${name}`, { metadata: change })

test.each([
  ['a user', 'ann', 'team'],
  ['a member of a group', 'bob sso:developers', 'team'],
  ['cluster-admin in one namespace', 'owen', 'owned'],
  ["a ServiceAccount of a tenant's namespace", account('team'), 'team'],
  ['that ServiceAccount elsewhere', account('team'), 'staging'],
  ['a ServiceAccount that a tenant reaches through another', account('staging'), 'staging'],
])('%s gets no host access, device or system priority', async (_, user, namespace) => {
  expect(await createPod(user, namespace, plain)).toBe('ok')
  expect(await createPod(user, namespace, onHost)).toEqual(refused)
  expect(await createPod(user, namespace, camera)).toContain('device.skein/allowed=true')
  expect(await createPod(user, namespace, critical)).toContain('allowed-priority-classes=system-node-critical')
})

test.each([
  ['an administrator', 'alice', 'team'],
  ['an operator for all namespaces', account('addon', 'operator'), 'team'],
  ['an operator in a namespace without tenants', account('addon'), 'addon'],
])('%s is not limited', async (_, user, namespace) => {
  for (const spec of [onHost, camera, critical]) expect(await createPod(user, namespace, spec)).toBe('ok')
})

test('every kind of template is checked when a tenant writes it', async () => {
  const job = (spec: PodSpec) => ({ template: { spec: { ...spec, restartPolicy: 'Never' } } })
  const bodies: Record<string, (spec: PodSpec) => object> = {
    'apis/apps/v1 deployments': (spec) => ({ spec: workload(spec) }),
    'apis/apps/v1 replicasets': (spec) => ({ spec: workload(spec) }),
    'apis/apps/v1 daemonsets': (spec) => ({ spec: workload(spec) }),
    'apis/apps/v1 statefulsets': (spec) => ({ spec: workload(spec) }),
    'apis/apps/v1 controllerrevisions': (spec) => ({ revision: 1, data: { spec: workload(spec) } }),
    'api/v1 replicationcontrollers': (spec) => ({ spec: { ...workload(spec), selector: labels } }),
    'apis/batch/v1 jobs': (spec) => ({ spec: job(spec) }),
    'apis/batch/v1 cronjobs': (spec) => ({ spec: { schedule: '@daily', jobTemplate: { spec: job(spec) } } }),
    'apis/skein.local/v1 sitedeployments': (spec) => ({
      apiVersion: 'skein.local/v1',
      kind: 'SiteDeployment',
      spec: workload(spec),
    }),
  }
  for (const [where, body] of Object.entries(bodies)) {
    const path = `/${where.replace(' ', '/namespaces/owned/')}?dryRun=All`
    const create = (spec: PodSpec) => send('owen', 'POST', path, { metadata, ...body(spec) })
    expect([where, await create(plain), await create(onHost)]).toEqual([where, 'ok', refused])
  }
})

test('an existing workload gets new pods, and a tenant can scale and restart it but not change its pods', async () => {
  const path = '/apis/apps/v1/namespaces/team/deployments'
  expect(await send('alice', 'POST', path, { metadata, spec: workload(onHost) })).toBe('ok')
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'a', uid: 'a', controller: true }]
  await t.client.resource(pods, 'team').create({ metadata: { name: 'copy', ownerReferences }, spec: onHost })
  const change = (spec: object) => send('ann', 'PATCH', `${path}/a`, { spec })
  const annotate = (key: string) => change({ template: { metadata: { annotations: { [key]: 'unconfined' } } } })
  expect([await change({ replicas: 3 }), await annotate('restartedAt')]).toEqual(['ok', 'ok'])
  expect(await annotate('container.apparmor.security.beta.kubernetes.io/main')).toContain('AppArmor')
  const containers = [{ name: 'main', image: 'other' }]
  expect(await change({ template: { spec: { containers } } })).toEqual(refused)
  const pod = '/api/v1/namespaces/team/pods/copy'
  expect(await send('ann', 'PATCH', pod, { metadata: { labels } })).toBe('ok')
  expect(await send('ann', 'PATCH', pod, { spec: { containers } })).toEqual(refused)
})

test('an operator is limited only for the custom resources that a tenant may write', async () => {
  const operator = account('addon', 'operator')
  expect(await createPod(operator, 'team', onHost, ownedBy('Workflow'))).toEqual(refused)
  expect(await createPod(operator, 'team', onHost, ownedBy('Storage'))).toBe('ok')
  expect(await createPod(operator, 'addon', onHost, ownedBy('Workflow'))).toBe('ok')
  const inProcess = t.client.resource(pods, 'team').create({ metadata: ownedBy('Workflow'), spec: onHost })
  expect(await messageOf(inProcess)).toEqual(refused)
})

test('external IPs need a grant, also for a new port or in the status', async () => {
  const path = '/api/v1/namespaces/owned/services'
  const service = (name: string, address: string) => ({
    metadata: { name },
    spec: { type: 'LoadBalancer', externalIPs: [address], ports: [{ name: 'a', port: 80 }] },
  })
  const denial = expect.stringContaining('may not receive the traffic to 192.0.2.')
  expect(await send('owen', 'POST', path, service('nas', '192.0.2.1'))).toEqual(denial)
  expect(await send('alice', 'POST', path, service('nas', '192.0.2.1'))).toBe('ok')
  expect(await send('owen', 'PATCH', `${path}/nas`, { spec: { selector: labels } })).toBe('ok')
  expect(await send('owen', 'PATCH', `${path}/nas`, { spec: { ports: [{ port: 445 }] } })).toEqual(denial)
  const status = { loadBalancer: { ingress: [{ ip: '192.0.2.2' }] } }
  expect(await send('owen', 'PATCH', `${path}/nas/status`, { status })).toEqual(denial)
  await changeNamespace('alice', 'owned', { annotations: { 'skein.local/allowed-addresses': '192.0.2.16/28 fd00::1' } })
  expect(await send('owen', 'POST', path, service('b', '192.0.2.17'))).toBe('ok')
  expect(await send('owen', 'POST', path, service('c', 'fd00::1'))).toBe('ok')
  expect(await send('owen', 'POST', path, service('d', '192.0.2.32'))).toEqual(denial)
})

test('without host name grants, a tenant gets only the names that its namespace uses', async () => {
  const route = (user: string, namespace: string, name: string, host: string) =>
    send(user, 'POST', `/apis/networking.k8s.io/v1/namespaces/${namespace}/ingresses`, {
      metadata: { name },
      spec: { rules: [{ host }] },
    })
  expect(await route('ann', 'team', 'a', 'nas.lan')).toContain('may not use the host name nas.lan')
  expect(await route('alice', 'team', 'a', 'team.lan')).toBe('ok')
  expect(await route('ann', 'team', 'b', 'team.lan')).toBe('ok')
  expect(await route(account('addon'), 'addon', 'a', 'addon.lan')).toBe('ok')
})

test('only an administrator changes the grants of a namespace', async () => {
  const grants = [
    { labels: { 'device.skein/allowed': 'true' } },
    { annotations: { 'skein.local/allowed-priority-classes': 'system-node-critical' } },
    { labels: { 'pod-security.kubernetes.io/enforce': 'privileged' } },
  ]
  for (const [index, spec] of [camera, critical, onHost].entries()) {
    expect(await changeNamespace('owen', 'owned', grants[index]!)).toContain('patch all namespaces')
    expect(await createPod('ann', 'granted', spec)).not.toBe('ok')
    expect(await changeNamespace('alice', 'granted', grants[index]!)).toBe('ok')
    expect(await createPod('ann', 'granted', spec)).toBe('ok')
  }
  const annotations = { 'skein.local/ingress-budget': '10' }
  expect(await changeNamespace('owen', 'owned', { annotations })).toContain('patch all namespaces')
  expect(await changeNamespace('owen', 'owned', { labels })).toBe('ok')
})

test('a ClusterRoleBinding limits its users everywhere, and leaves cluster-wide operators alone', async () => {
  await bind('edit', { kind: 'Group', name: 'sso:staff' })
  for (const namespace of ['addon', 'kube-system'])
    expect(await createPod('carl sso:staff', namespace, onHost)).toEqual(refused)
  expect(await createPod(account('addon'), 'addon', onHost)).toEqual(refused)
  expect(await createPod(account('addon', 'operator'), 'addon', onHost, ownedBy('Storage'))).toBe('ok')
})
