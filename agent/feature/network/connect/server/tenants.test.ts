import { afterAll, beforeAll, expect, test } from 'bun:test'
import { ensureBootstrapRoles } from '../../../../../api/auth/bootstrap.ts'
import {
  clusterrolebindings,
  clusterroles,
  deployments,
  ingresses,
  namespaces,
  rolebindings,
  services,
} from '../../../../../api/schema/generated/resources.ts'
import { startTestServer, type TestServer } from '../../../../../test/kubectl/test-server.ts'
import { grantRole } from './add-user.ts'
import { tenantRisks } from './tenants.ts'

let t: TestServer

beforeAll(async () => {
  t = await startTestServer()
  await ensureBootstrapRoles(t.client)
  await t.client.resource(clusterroles).create({
    metadata: { name: 'deployer' },
    rules: [{ apiGroups: ['*'], resources: ['pods', 'services', 'ingresses'], verbs: ['*'] }],
  })
  for (const name of ['shop', 'agents', 'old', 'till'])
    await t.client.resource(namespaces).create({ metadata: { name } })
})
afterAll(() => t.stop())

const add = async (user: string, namespace?: string, { role = 'deployer', force = false, isRevoked = false } = {}) => {
  const grant = grantRole(t.api, { user, role, namespace, force }, isRevoked)
  await grant.forgetEarlier()
  return (await grant.apply()).join('\n')
}
const risks = () => tenantRisks(t.api.registry.view()).map(({ code, subject }) => `${code} ${subject}`)
const podSpec = (more = {}) => ({ containers: [{ name: 'main', image: 'app', ...more }] })
const privileged = podSpec({ securityContext: { privileged: true } })
const usb = podSpec({ resources: { limits: { 'device.skein/usb-05e0-1200': '1' } } })
const ingress = (name: string, host: string) => ({ metadata: { name }, spec: { rules: [{ host }] } })

async function label(namespace: string, level: string): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': level }
  await t.client.resource(namespaces).patch(namespace, { metadata: { labels } }, { type: 'merge' })
}

async function deploy(namespace: string, spec: ReturnType<typeof podSpec>): Promise<void> {
  const labels = { app: 'agent' }
  await t.client.resource(deployments, namespace).create({
    metadata: { name: 'agent' },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  })
}

/** Returns the status code of a creation in the namespace shop. */
async function create(user: string | undefined, resource: string, object: object): Promise<number> {
  const group = resource === 'ingresses' ? 'apis/networking.k8s.io' : 'api'
  const headers = { 'content-type': 'application/json', ...(user && { 'impersonate-user': user }) }
  const init = { method: 'POST', body: JSON.stringify(object), headers }
  return (await t.fetch(`/${group}/v1/namespaces/shop/${resource}?dryRun=All`, init)).status
}

test("a namespace's user gets neither a privileged pod nor a device", async () => {
  await t.client.resource(ingresses, 'shop').create(ingress('old', 'old.example.com'))
  expect(await add('bob', 'shop')).toContain('allowed-hosts=old.example.com,NAME')
  const pod = (spec: object) => create('bob', 'pods', { metadata: { name: 'a' }, spec })
  expect([await pod(podSpec()), await pod(privileged), await pod(usb)]).toEqual([201, 403, 403])
  expect(risks()).toEqual([])
})

test("a namespace's user gets routes, certificates, DNS records and tunnels only for granted names", async () => {
  const route = (host: string) => create('bob', 'ingresses', ingress('a', host))
  const service = (annotations: object) =>
    create('bob', 'services', { metadata: { name: 'a', annotations }, spec: { ports: [{ port: 22 }] } })
  expect([await route('old.example.com'), await route('printer.lan')]).toEqual([201, 403])
  expect(await create(undefined, 'ingresses', ingress('a', 'printer.lan'))).toBe(201)
  const annotations = { 'skein.local/allowed-hosts': '*.Shop.lan', 'skein.local/allowed-ports': '2222' }
  await t.client.resource(namespaces).patch('shop', { metadata: { annotations } }, { type: 'merge' })
  await add('carol', 'shop')
  const hosts = ['a.b.shop.lan', '*.shop.lan', 'shop.lan', 'myshop.lan', '*.lan']
  expect(await Promise.all(hosts.map(route))).toEqual([201, 201, 403, 403, 403])
  const { metadata, spec } = ingress('a', 'a.shop.lan')
  expect(await create('bob', 'ingresses', { metadata, spec: { ...spec, tls: [{ hosts: ['nas.lan'] }] } })).toBe(403)
  for (const name of ['external-dns.kubernetes.io/hostname', 'skein.local/publish'])
    expect([await service({ [name]: 'a.shop.lan' }), await service({ [name]: 'nas.lan' })]).toEqual([201, 403])
  const publish = (text: string) => service({ 'skein.local/publish': text })
  expect(await Promise.all(['2222:22', '2223:22', 'true'].map(publish))).toEqual([201, 403, 403])
  const headers = { 'content-type': 'application/merge-patch+json', 'impersonate-user': 'bob' }
  const edit = { method: 'PATCH', body: '{"metadata": {"labels": {"a": "b"}}}', headers }
  expect((await t.fetch('/apis/networking.k8s.io/v1/namespaces/shop/ingresses/old', edit)).status).toBe(200)
})

test('a role that would amount to root needs --force, and is then a risk', async () => {
  await deploy('agents', privileged)
  await label('till', 'privileged')
  for (const [namespace, role, reason] of [
    ['agents', 'deployer', 'Deployment agent (privileged)'],
    ['till', 'deployer', 'can run privileged pods'],
    ['kube-system', 'deployer', "the cluster's settings"],
    [undefined, 'deployer', 'limit the role with -n'],
  ] as const)
    expect(await add('eve', namespace, { role }).catch(String)).toMatch(new RegExp(`${RegExp.escape(reason)}.*--force`))
  expect(await add('eve', 'agents', { force: true })).toContain('can take over the Deployment agent')
  expect(risks()).toEqual(['tenant-is-root agents'])
})

test('what a namespace had before its tenants is a risk', async () => {
  const spec = { externalIPs: ['192.0.2.1'], ports: [{ port: 80 }] }
  await t.client.resource(services, 'old').create({ metadata: { name: 'nas' }, spec })
  await add('dan', 'old')
  await deploy('old', usb)
  await label('old', 'baseline')
  expect(risks()).toEqual(['tenant-is-root agents', 'tenant-external-ip old/nas', 'pod-security-blocks-pods old'])
  const annotations = { 'skein.local/allowed-addresses': '192.0.2.1' }
  await t.client.resource(namespaces).patch('old', { metadata: { annotations } }, { type: 'merge' })
  expect(risks()).not.toContain('tenant-external-ip old/nas')
})

test('a revoked name that is added again has only its new role', async () => {
  for (const user of ['ann', 'ann:a']) await add(user, undefined, { role: 'cluster-admin' })
  await add('ann', 'shop')
  await add('ann', 'old')
  expect(await add('ann', 'shop', { isRevoked: true })).toContain('cluster-admin, old/deployer')
  const view = t.api.registry.view()
  const names = [...view.list(clusterrolebindings), ...view.list(rolebindings)].flatMap(({ metadata }) =>
    metadata.name!.includes(':ann') ? `${metadata.namespace ?? ''} ${metadata.name}` : [],
  )
  expect(names).toEqual([' skein:user:ann~3aa:cluster-admin', 'shop skein:user:ann:deployer'])
})
