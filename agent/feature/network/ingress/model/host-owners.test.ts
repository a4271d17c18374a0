import { expect, test } from 'bun:test'
import { hostClaimsAnnotation } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { storedObjects } from '../test/stored-objects.ts'
import { controllerName } from './classes.ts'
import { HostOwners } from './host-owners.ts'

const of = (kind: string, namespace: string, spec: object, annotations = {}) =>
  ({ kind, metadata: { name: 'web', namespace, annotations }, spec }) as KubernetesObject
const ingress = (namespace: string, host: string, annotations = {}) =>
  of('Ingress', namespace, { rules: [{ host }] }, annotations)
const tlsOnly = (namespace: string, host: string) => of('Ingress', namespace, { tls: [{ hosts: [host] }] })
const foreign = (namespace: string, host: string) =>
  of('Ingress', namespace, { ingressClassName: 'nginx', rules: [{ host }] })
const route = (namespace: string, host: string, kind = 'HTTPRoute') =>
  of(kind, namespace, { hostnames: [host], parentRefs: [{ name: 'web', namespace: 'edge' }] })
const gateway = (namespace: string, hostname?: string, from = 'Same', annotations = {}) =>
  of(
    'Gateway',
    namespace,
    { gatewayClassName: 'skein', listeners: [{ hostname, allowedRoutes: { namespaces: { from } } }] },
    annotations,
  )
const edge = () => gateway('edge', undefined, 'All')
const sharing = { 'skein.local/share-host': 'x, a' }

/** What the last object may do with a host. The objects are a second apart, and the first `legacy` have no record. */
function rights(host: string, objects: KubernetesObject[], legacy = 0): string {
  const stored = objects.map((object, index) => {
    const creationTimestamp = `2026-01-01T00:00:0${index}Z`
    const record = index >= legacy && { [hostClaimsAnnotation]: JSON.stringify({ created: creationTimestamp }) }
    const annotations = { ...record, ...object.metadata!.annotations }
    return { ...object, metadata: { ...object.metadata, creationTimestamp, annotations } }
  })
  const ourClass = { kind: 'GatewayClass', metadata: { name: 'skein' }, spec: { controllerName } }
  const owners = new HostOwners(storedObjects([...stored, ourClass]))
  const last = stored.at(-1)!
  const refusals = {
    serve: owners.refusal(host, last),
    key: owners.keyRefusal(host, last),
    publish: owners.publishRefusal(host, last),
  }
  return Object.entries(refusals)
    .flatMap(([right, refusal]) => (refusal ? [] : right))
    .join(' ')
}

const all = 'serve key publish'
const [shop, star] = ['shop.example.org', '*.example.org']

test.each<[string, KubernetesObject[], string]>([
  ['its own namespace', [route('a', shop), ingress('a', shop)], all],
  ['an Ingress', [ingress('z', shop), ingress('a', shop)], ''],
  ['an Ingress with a TLS host only', [tlsOnly('z', shop), ingress('a', shop)], ''],
  ["another controller's Ingress", [foreign('z', shop), ingress('a', shop)], ''],
  ['a name in capitals with a trailing dot', [route('z', 'Shop.Example.org.'), ingress('a', shop)], ''],
  ['a route, for a Gateway', [route('z', shop), gateway('a', shop)], ''],
  ['a TLSRoute, for a route of the same Gateway', [edge(), route('z', shop, 'TLSRoute'), route('a', shop)], ''],
  ['a wildcard', [ingress('z', star), tlsOnly('a', shop)], ''],
  ['a wildcard listener that does not admit it', [gateway('edge', star), route('a', shop)], ''],
  ['a wildcard listener that admits it', [gateway('edge', star, 'All'), route('a', shop)], all],
  ['a listener that admits its routes', [gateway('edge', shop, 'All'), route('a', shop)], 'serve'],
  ['a route, for its own Gateway', [route('z', shop), gateway('edge', shop)], all],
  ['an Ingress that shares it', [ingress('z', shop, sharing), ingress('a', shop)], 'serve key'],
  ['a wildcard that is shared', [ingress('z', star, sharing), ingress('a', shop)], all],
  [
    'a route whose Gateway shares it',
    [gateway('edge', undefined, 'All', sharing), route('z', shop), route('a', shop)],
    all,
  ],
  ['a wildcard that is only in tls', [tlsOnly('z', star), ingress('a', shop)], all],
  ['a wildcard for a top-level domain', [route('z', '*.org'), ingress('a', shop)], all],
])('a host that was first claimed by %s', (_, objects, expected) => expect(rights(shop, objects)).toBe(expected))

test("an Ingress's wildcard reserves one label, and a route's any number", () => {
  const deep = `a.${shop}`
  expect([ingress, route].map((make) => rights(deep, [make('z', star), ingress('a', deep)]))).toEqual([all, ''])
})

test('a younger wildcard gets no key that is valid for an older host, and an older one keeps its key', () => {
  expect(rights(star, [ingress('z', shop), ingress('a', star)])).toBe('serve publish')
  const later = { [hostClaimsAnnotation]: JSON.stringify({ created: '2026-02-01T00:00:00Z' }) }
  expect(rights(star, [ingress('z', shop, later), ingress('a', star, { 'skein.local/share-host': 'z' })])).toBe(all)
})

test('a name that a top-level wildcard serves is free, but is not published by others', () => {
  expect(rights(shop, [route('z', '*.org'), ingress('a', 'other.org')])).toBe('serve')
})

test('a record cannot date a claim before its object', () => {
  const forged = { [hostClaimsAnnotation]: JSON.stringify({ created: '2000-01-01T00:00:00Z' }) }
  expect(rights(shop, [ingress('z', shop), ingress('a', shop, forged)])).toBe('')
})

test.each<[string, KubernetesObject[], string]>([
  ['an Ingress below an older wildcard', [ingress('z', star), ingress('a', shop)], all],
  ['an Ingress after a TLS-only host', [tlsOnly('z', shop), ingress('a', shop)], all],
  ["an Ingress after another controller's", [foreign('z', shop), ingress('a', shop)], all],
  ['an Ingress after a route without a Gateway', [route('z', shop), ingress('a', shop)], all],
  ['the second route of a Gateway', [edge(), route('z', shop), route('a', shop)], 'serve'],
  ['the second Ingress', [ingress('z', shop), ingress('a', shop)], ''],
])('an upgrade changes nothing for %s', (_, objects, expected) => {
  expect(rights(shop, objects, objects.length)).toBe(expected)
  expect(rights(shop, objects, objects.length - 1)).toBe('')
})
