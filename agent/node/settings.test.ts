import { afterAll, expect, test } from 'bun:test'
import { generateKeyPairSync } from 'node:crypto'
import { customresourcedefinitions, secrets } from '../../api/schema/generated/resources.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { silentLogger } from '../../mesh/logger/logger.ts'
import { nodeSettingsChecks } from '../../test/kubectl/settings-checks.ts'
import { startTestServer } from '../../test/kubectl/test-server.ts'
import { startControl } from '../control/control.ts'
import { crds as poolCrds } from '../feature/network/load-balancer/controller/crds.ts'

// The settings that the features' manifests declare, written through the API. "hush" stands for a secret value.

const t = await startTestServer({ checks: await nodeSettingsChecks() })
// The leader's controllers establish the CRD of pools.
const control = startControl({ client: t.client, term: 1, clock: systemClock, log: silentLogger, clusterCaPem: 'PEM' })
afterAll(async () => {
  await control.stop()
  await t.stop()
})
for (const definition of poolCrds) await t.client.resource(customresourcedefinitions).create(definition)
await t.kubectl('wait', '--for=condition=Established', 'crd/ipaddresspools.metallb.io')

interface Write {
  path: string
  object: object
}

/** The fields that are refused, and the warnings. */
async function send(method: string, path: string, object: object) {
  const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
  const response = await t.fetch(path, { method, headers, body: JSON.stringify(object) })
  const [body, warnings] = [await response.text(), response.headers.get('warning') ?? '']
  expect(response.ok || response.status === 422 ? '' : body).toBe('')
  const causes: { field: string }[] = response.ok ? [] : JSON.parse(body).details.causes
  expect(warnings + (response.ok ? '' : body)).not.toMatch(/hush|aHVzaA/)
  return { refused: causes.map(({ field }) => field), warnings }
}

const create = ({ path, object }: Write) => send('POST', `${path}?dryRun=All`, object)

const configMap = (name: string, data: object, namespace = 'kube-system'): Write => ({
  path: `/api/v1/namespaces/${namespace}/configmaps`,
  object: { metadata: { name }, data },
})
const secret = (name: string, type: string, stringData: object, namespace = 'kube-system'): Write => ({
  path: `/api/v1/namespaces/${namespace}/secrets`,
  object: { metadata: { name }, type, stringData },
})
const receiver = (data: object, namespace?: string) => secret('skein-notify-ops', 'skein.local/notify', data, namespace)
const issuer = (data: object) => secret('skein-issuer-le', 'skein.local/acme-issuer', data)
const pool = (addresses: string[], namespace = 'kube-system'): Write => ({
  path: `/apis/metallb.io/v1beta1/namespaces/${namespace}/ipaddresspools`,
  object: { apiVersion: 'metallb.io/v1beta1', kind: 'IPAddressPool', metadata: { name: 'lan' }, spec: { addresses } },
})
const service = (annotations: object): Write => ({
  path: '/api/v1/namespaces/default/services',
  object: { metadata: { name: 'git', annotations }, spec: { ports: [{ port: 22 }] } },
})
const ingress = (annotations: object): Write => ({
  path: '/apis/networking.k8s.io/v1/namespaces/default/ingresses',
  object: { metadata: { name: 'shop', annotations }, spec: { rules: [{ host: 'shop.example.com' }] } },
})
const keyOn = (namedCurve: string) =>
  generateKeyPairSync('ec', { namedCurve }).privateKey.export({ type: 'pkcs8', format: 'pem' })
const webhook = 'https://chat.test/hush'

test.each<[string, Write, string[]]>([
  ['a schedule', configMap('skein-backup', { every: '5s', keep: '0' }), ['data[every]', 'data[keep]']],
  ['a mistyped key of a schedule', configMap('skein-backup', { kepe: '3' }), ['data[kepe]']],
  ['a mistyped key of a receiver', receiver({ webhook, tokn: 'hush' }), ['data[tokn]']],
  ['a receiver without keys', receiver({}), ['data[webhook]']],
  [
    'a webhook',
    receiver({ webhook: 'hush', token: 'hush hush', password: 'hush' }),
    ['data[password]', 'data[webhook]', 'data[token]'],
  ],
  ['mail', receiver({ mail: 'ann@shop.test', password: 'hush' }), ['data[smtp]', 'data[user]']],
  ["a receiver's name", secret('ops', 'skein.local/notify', { webhook }), ['metadata.name']],
  [
    'an issuer',
    issuer({ server: 'http://hush', 'account.key': 'hush', 'ca.crt': 'hush' }),
    ['data[server]', 'data[account.key]', 'data[ca.crt]'],
  ],
  ["an issuer's curve", issuer({ 'account.key': keyOn('P-384') }), ['data[server]', 'data[account.key]']],
  ["the CA's domains", configMap('skein-site-authority', { domains: 'a.org *.b.org' }), ['data[domains]']],
  ['a stub domain', configMap('kube-dns', { stubDomains: '{"lan": ["10.43.0.10"]}' }), ['data[stubDomains]']],
  ['upstream name servers', configMap('kube-dns', { upstreamNameservers: '[' }), ['data[upstreamNameservers]']],
  ['an API address', configMap('skein-api-address', { a: '192.168.1.10:6443', b: '192.168.1.300' }), ['data[b]']],
  ['a pool', pool(['192.168.1.240/28', '192.168.1.9-192.168.1.1']), ['spec.addresses[1]']],
])('%s is refused with its fields', async (_, write, fields) => {
  expect((await create(write)).refused).toEqual(fields)
})

test.each<[string, Write]>([
  ['a schedule', configMap('skein-backup', { every: 'never\n', keep: '30' })],
  ['a webhook', receiver({ webhook, token: 'hush\r\n' })],
  ['mail', receiver({ mail: 'a@shop.test, b@shop.test', smtp: 'smtps://mail.test', user: 'ann', password: 'hush' })],
  [
    'an issuer',
    issuer({ server: 'https://acme.test/directory', 'account.key': keyOn('P-256'), 'ca.crt': '', domains: '' }),
  ],
  ['indented YAML', configMap('kube-dns', { stubDomains: '  a.lan: 10.0.0.2\n  b.lan: 10.0.0.3\n' })],
  ['a ConfigMap of another namespace', configMap('skein-backup', { every: 'daily', other: '' }, 'default')],
  ['a Secret of another namespace', receiver({}, 'default')],
  ['a pool of another namespace', pool(['none'], 'default')],
  ['a published Service', service({ 'skein.local/publish': '2222:22', 'skein.local/publish-status': 'x' })],
  ['a published Ingress', ingress({ 'skein.local/publish': 'true', 'cert-manager.io/issuer': 'skein' })],
])('%s is accepted without a warning', async (_, write) => {
  expect(await create(write)).toEqual({ refused: [], warnings: '' })
})

test.each<[Write, string]>([
  [configMap('kube-dns', { host: '' }), 'data[host]: unknown key; the nearest valid key is \\"hosts\\"'],
  [secret('skein-notify-ops', 'Opaque', { webhook }), 'only if its type is skein.local/notify'],
  [secret('skein-default-certificate', 'Opaque', { 'tls.crt': 'hush' }), 'has no certificate in tls.crt'],
  [configMap('admission-configuration', { PodSecurty: '' }), 'PodSecurity'],
  [configMap('skein-pool-addresses', { plan: '' }), 'edit the IPAddressPools'],
  [service({ 'skein.local/publish': '2222:80' }), 'metadata.annotations[skein.local/publish]: \\"2222:80\\"'],
  [service({ 'skein.local/publsh': 'true' }), 'the nearest valid name is \\"skein.local/publish\\"'],
  [service({ 'skein.local/publish-nodes': 'gone' }), 'there is no node'],
  [service({ 'metallb.io/loadBalancerIPs': '192.168.1' }), 'metadata.annotations[metallb.io/loadBalancerIPs]'],
  [ingress({ 'cert-manager.io/issuer': 'skein', 'cert-manager.io/duration': '90d' }), 'duration: expected from 1h'],
  [ingress({ 'skein.local/share-host': 'a b' }), 'expected namespace names'],
  [
    {
      path: '/api/v1/namespaces',
      object: { metadata: { name: 'a', annotations: { 'skein.local/ingress-budget': 'x2' } } },
    },
    'from 1 to 64',
  ],
  [
    { path: '/api/v1/nodes', object: { metadata: { name: 'a', labels: { 'skein.local/ingress': 'no' } } } },
    'expected true or false',
  ],
])('case %# is accepted with a warning', async (write, warning) => {
  expect(await create(write)).toEqual({ refused: [], warnings: expect.stringContaining(warning) })
})

test('a stored invalid Secret can be corrected key by key, and must stay valid from then on', async () => {
  const { path, object } = receiver({ webhook: 'hush', after: '1', tokn: 'hush' })
  await t.client.resource(secrets, 'kube-system').create(object)
  const patch = async (changes: object) => (await send('PATCH', `${path}/skein-notify-ops`, changes)).refused
  expect(await patch({ metadata: { labels: { team: 'a' } } })).toEqual([])
  expect(await patch({ stringData: { webhook: 'hush-2' } })).toEqual(['data[webhook]'])
  expect(await patch({ stringData: { webhook } })).toEqual([])
  expect(await patch({ stringData: { aftr: '5m' } })).toEqual(['data[aftr]'])
  expect(await patch({ data: { tokn: null }, stringData: { after: '5m' } })).toEqual([])
  expect(await patch({ data: { webhook: null }, stringData: { mail: 'ann@shop.test' } })).toEqual(['data[smtp]'])
})

test('the warnings of one write are limited', async () => {
  const data = Object.fromEntries(Array.from({ length: 5000 }, (_, index) => [`key${index}`, '']))
  const { warnings } = await create(configMap('kube-dns', data))
  expect(warnings.match(/unknown key/g)).toHaveLength(8)
  expect(warnings).toContain('more warnings are not shown')
})
