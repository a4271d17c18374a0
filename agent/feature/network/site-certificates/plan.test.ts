import { expect, test } from 'bun:test'
import { HostOwners } from '../ingress/model/host-owners.ts'
import { storedObjects } from '../ingress/test/stored-objects.ts'
import { pauseAfterFailure, RateLimit } from './acme-rate-limit.ts'
import { termsOf } from './annotations.ts'
import { desiredCertificatesOf, gatewaySite, ingressSite, type Site } from './desired-certificates.ts'
import { withoutCoveredNames } from './names.ts'
import { nextStep } from './plan.ts'
import { termsText } from './secret.ts'
import { issuerOf, issuerSecretOf } from './settings.ts'

const dayMs = 24 * 3600_000
const server = 'https://acme.test/directory'
const issuers = [{ name: 'default', server, accountKey: '', domains: [] }]
const policy = { domains: ['example.org'], clusterDomain: 'cluster.local', nodeNames: [] }

/** What is done on a day, with a certificate of 90 days for the first name by `signer`. */
function stepOf(hosts: string, signer: string, day: number, annotations = {}): string {
  const wish = {
    namespace: 'shop',
    secretName: 'tls',
    names: hosts.split(' '),
    terms: termsOf(annotations),
    objects: [],
  }
  const held = { signer, terms: termsText(wish), names: wish.names.slice(0, 1), beginMs: 0, endMs: 90 * dayMs }
  const step = nextStep(wish, signer === '' ? undefined : held, { issuers, policy, nowMs: day * dayMs })
  return step.kind === 'rest' ? `rest until ${Math.round(step.untilMs / dayMs)}` : step.kind
}

test.each([
  ['a.example.com', '', 0, 'order'],
  ['a.internal', '', 0, 'sign'],
  ['*.example.com', '', 0, 'refuse'],
  ['a.example.org', '', 0, 'sign'],
  ['a.example.org', 'skein', 0, 'order'],
  ['a.example.org', server, 59, 'rest until 60'],
  ['a.example.org', server, 89, 'order'],
  ['a.example.org', server, 91, 'sign'],
  ['a.example.org', 'https://staging.test', 1, 'order'],
  ['a.example.org b.example.org', server, 1, 'order'],
  ['a.example.org a.internal', server, 1, 'refuse'],
])('%s by %p on day %d: %s', (hosts, signer, day, step) => expect(stepOf(hosts, signer, day)).toBe(step))

test.each([
  [{}, 'ECDSA 256', 'ECDSA 384', 'rest'],
  [{ 'private-key-algorithm': 'RSA' }, 'RSA 2048', 'RSA 3072', 'rest'],
  [{ 'private-key-algorithm': 'RSA' }, 'ECDSA 384', 'RSA 3072', 'order'],
  [{ 'private-key-size': '384' }, 'ECDSA 256', 'ECDSA 384', 'order'],
  [{ 'private-key-size': '256' }, 'ECDSA 384', 'ECDSA 256', 'order'],
])('only a size that is asked for replaces a key before its renewal: %j with %s', (given, heldKey, nextKey, kind) => {
  const terms = termsOf(
    Object.fromEntries(Object.entries(given).map(([name, value]) => [`cert-manager.io/${name}`, value])),
  )
  const wish = { namespace: 'shop', secretName: 'tls', names: ['a.example.com'], terms, objects: [] }
  const held = { signer: server, terms: `${heldKey}, 2160h`, names: wish.names, beginMs: 0, endMs: 90 * dayMs }
  expect<string[]>([terms.key, nextStep(wish, held, { issuers, policy, nowMs: dayMs }).kind]).toEqual([nextKey, kind])
})

test.each([
  ['renew-before', '360h', 'rest until 75'],
  ['renew-before', '9000h', 'rest until 30'],
  ['renew-before-percentage', '50', 'rest until 45'],
  ['cluster-issuer', 'skein', 'sign'],
])('%s: %s', (name, value, step) =>
  expect(stepOf('a.example.org', server, 1, { [`cert-manager.io/${name}`]: value })).toBe(step),
)

test('an order leaves out only the names that a wildcard covers', () => {
  const others = ['example.org', '*.example.org', 'a.b.example.org', '*.c.example.org']
  expect(withoutCoveredNames(['www.example.org', ...others])).toEqual(others)
})

test.each([
  ['*.example.org', '*.example.org www.example.org', 'rest'],
  ['*.example.org www.example.org', '*.example.org www.example.org', 'rest'],
  ['*.example.org www.example.org', '*.example.org api.example.org', 'rest'],
  ['*.example.org', '*.example.org example.org', 'order'],
  ['*.example.org', 'www.example.org', 'order'],
])('a public certificate for %s, if %s is requested: %s', (heldNames, hosts, step) => {
  const wish = { namespace: 'shop', secretName: 'tls', names: hosts.split(' '), terms: termsOf({}), objects: [] }
  const held = { signer: server, terms: termsText(wish), names: heldNames.split(' '), beginMs: 0, endMs: 90 * dayMs }
  const issuer = { ...issuers[0]!, domains: ['example.org'], namespaces: ['shop'], dns: {} as never }
  expect<string>(nextStep(wish, held, { issuers: [issuer], policy, nowMs: dayMs }).kind).toBe(step)
})

const plain = { isOurs: true, hasCertManager: false, hasDefaultCertificate: false }
const annotated = { 'kubernetes.io/tls-acme': 'true' }

function outcomeOf(site: Site): string {
  const { wishes, warnings } = desiredCertificatesOf([site], new HostOwners(storedObjects([site.object])))
  return [...wishes.keys(), ...warnings.map(({ message }) => message)].join()
}

test.each([
  ['tls', annotated, {}, /^shop\/tls$/],
  ['tls', {}, {}, /^$/],
  ['tls', annotated, { hasCertManager: true }, /^$/],
  ['tls', annotated, { isOurs: false }, /^$/],
  ['', {}, { hasCertManager: true }, /^shop\/web-skein-tls$/],
  ['', {}, { hasDefaultCertificate: true }, /^$/],
  ['', { 'cert-manager.io/duration': '90d' }, {}, /^no .* from 1h to/],
  ['', { 'cert-manager.io/common-name': 'system:node:s1' }, {}, /^no .* not a DNS name/],
  ['', { 'cert-manager.io/alt-names': 'b.internal' }, {}, /^no .* not among the hosts/],
])('an Ingress with the Secret %p and %j, in %j', (secretName, annotations, surroundings, outcome) => {
  const ingress = {
    kind: 'Ingress' as const,
    metadata: { name: 'web', namespace: 'shop', annotations },
    spec: { rules: [{ host: 'a.internal' }], tls: [{ secretName }] },
  }
  expect(outcomeOf(ingressSite(ingress, { ...plain, ...surroundings }))).toMatch(outcome)
})

test('a Gateway has no Secret made in another namespace', () => {
  const tls = { certificateRefs: [{ name: 'own' }, { name: 'other', namespace: 'kube-system' }] }
  const spec = {
    gatewayClassName: 'skein',
    listeners: [{ name: 'web', hostname: 'a.internal', port: 443, protocol: 'HTTPS', tls }],
  }
  const site = gatewaySite(
    { kind: 'Gateway', metadata: { name: 'web', namespace: 'shop', annotations: annotated }, spec },
    plain,
  )
  expect(outcomeOf(site)).toMatch(/^shop\/own,no certificate for the Secret other: it is in another namespace/)
})

test('an authority is asked less often after each failure, and 20 times an hour for a namespace', () => {
  const pace = new RateLimit()
  const pauses = [pauseAfterFailure(), pauseAfterFailure(120_000), pauseAfterFailure(240_000, 3600_000)]
  expect(pauses.map(({ waitMs }) => waitMs / 60_000)).toEqual([2, 4, 60])
  expect(Array.from({ length: 30 }, () => pace.admit('shop', 0)).lastIndexOf(0)).toBe(19)
  expect([pace.admit('other', 0), pace.admit('shop', 3600_000)]).toEqual([0, 0])
})

test.each([
  ['*.shop.example.com', ['shop'], 'order'],
  ['shop.example.com', ['*'], 'order'],
  ['shop.example.com', ['other'], 'refuse'],
  ['shop.example.com', undefined, 'refuse'],
  ['*.example.com', ['shop'], 'refuse'],
  ['myshop.example.com', ['shop'], 'refuse'],
])('DNS-01 for %s with the namespaces %j: %s', (name, namespaces, kind) => {
  const dns = { provider: 'cloudflare', key: '', checkServers: [] }
  const issuer = { ...issuers[0]!, domains: ['shop.example.com'], namespaces: namespaces && [...namespaces], dns }
  const wish = { namespace: 'shop', secretName: 'tls', names: [name], terms: termsOf({}), objects: [] }
  expect(nextStep(wish, undefined, { issuers: [issuer], policy, nowMs: 0 })).toMatchObject({ kind })
})

test('an issuer for some namespaces stores its key under another name', () => {
  const { metadata, stringData = {} } = issuerSecretOf({ ...issuers[0]!, accountKey: 'key', namespaces: ['shop'] })
  expect(stringData['account.key']).toBeUndefined()
  const data = Object.fromEntries(Object.entries(stringData).map(([key, value]) => [key, btoa(value)]))
  expect(issuerOf({ metadata, data }).accountKey).toBe('key')
})

test('a refusal names an issuer that the namespace could use', () => {
  const named = [{ ...issuers[0]!, name: 'dns', namespaces: ['shop'] }]
  const stepIn = (namespace: string) =>
    JSON.stringify(
      nextStep({ namespace, secretName: 'tls', names: ['a.example.com'], terms: termsOf({}), objects: [] }, undefined, {
        issuers: named,
        policy,
        nowMs: 0,
      }),
    )
  expect(stepIn('shop')).toContain('cluster-issuer=dns')
  expect(stepIn('other')).not.toContain('dns')
})
