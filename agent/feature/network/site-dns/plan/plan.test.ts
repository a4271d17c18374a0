import { expect, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import { claimRecordOf, hostClaimsAnnotation } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { bindingLabels } from '../../../../../api/object/site.ts'
import { services } from '../../../../../api/schema/generated/resources.ts'
import { planData, planName } from '../../../../network/ownership/announcement-plan.ts'
import { storedObjects } from '../../ingress/test/stored-objects.ts'
import { planZone } from './plan.ts'
import { zoneSchema } from './settings.ts'

type Texts = Record<string, string>
let clockMs = 0

/** Each object is younger than the one before it. */
function object(kind: string, key: string, own: Texts, rest: object): KubernetesObject {
  const [namespace, name] = key.split('/')
  const annotations = Object.fromEntries(
    Object.entries(own).map(([name, value]) => [`external-dns.alpha.kubernetes.io/${name}`, value]),
  )
  annotations[hostClaimsAnnotation] = JSON.stringify({ created: new Date(++clockMs) })
  return { kind, metadata: { namespace, name, annotations }, ...rest }
}
const statusOf = (ips: string[]) => ({ loadBalancer: { ingress: ips.map((ip) => ({ ip })) } })
const service = (key: string, annotations: Texts, ips = ['10.0.0.1']) =>
  object('Service', key, annotations, { spec: { type: 'LoadBalancer' }, status: statusOf(ips) })
const ingress = (key: string, host: string, ips = ['10.0.0.2']) =>
  object('Ingress', key, {}, { spec: { rules: [{ host }] }, status: statusOf(ips) })
const node = (name: string, address: string) => ({
  kind: 'Node',
  metadata: {
    name,
    labels: { 'skein.local/site': name },
    annotations: {
      'skein.local/host': JSON.stringify({ addresses: [address] }),
      'skein.local/networks': address.replace(/2$/, '0/24'),
      'skein.local/proxy': '{"ports":[80]}',
    },
  },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
})
const nodes = [node('shop', '192.168.1.2'), node('depot', '192.168.2.2'), node('hub', '51.10.0.2')]

function plan(objects: KubernetesObject[], more: Texts = {}) {
  const settings = zoneSchema.read({
    zone: 'z.test',
    site: 'shop',
    server: 'ns',
    key: 'hmac-sha256:k:aGk=',
    'owner-id': 'us',
    ...more,
  })
  const { wanted, unpublished } = planZone(storedObjects([...nodes, ...objects]), settings, ['z.test', 'sub.z.test'])
  return {
    wanted,
    records: wanted.map(({ name, targets }) => `${name} ${targets}`),
    reasons: unpublished.map(({ message }) => message).join(),
  }
}

test.each([
  [{}, '192.168.1.2,192.168.2.2,51.10.0.2', '192.168.1.2'],
  [{ site: 'depot' }, '192.168.1.2,192.168.2.2', '192.168.2.2'],
  [{}, '192.168.2.2,51.10.0.2', '51.10.0.2'],
  [{}, '192.168.2.2', ''],
  [{ addresses: 'public' }, '192.168.1.2,51.10.0.2', '51.10.0.2'],
  [{ addresses: 'all' }, '192.168.2.2', '192.168.2.2'],
  [{ site: 'depot' }, '192.168.2.200', '192.168.2.200'],
  [{}, '192.168.2.200', '192.168.1.2'],
])('with %j, the addresses %s give "%s"', (settings, addresses, expected) => {
  const address = '192.168.2.200'
  const data = planData({
    addresses: [{ address, pool: 'p', services: [], group: 0 }],
    groups: [['shop', 'depot'].map((node) => ({ node, weight: 0 }))],
  })
  const pool = [
    object('ConfigMap', `kube-system/${planName}`, {}, { data }),
    service('kube-system/skein-ingress', {}, [address]),
  ]
  expect(plan([...pool, ingress('a/web', 'web.z.test', addresses.split(','))], settings as Texts).records).toEqual([
    `web.z.test ${expected}`,
  ])
})

test.each(['web.x.z.test', '*.x.z.test'])('the first namespace to claim %s keeps it, whatever the kinds', (host) => {
  const rivals = () => [
    ingress('b/web', 'web.x.z.test', ['10.6.6.6']),
    service('b/web', { hostname: 'Web.X.Z.Test.', target: '10.6.6.6' }),
  ]
  expect(plan([service('a/web', { hostname: host }), ...rivals()]).records).toEqual([`${host} 10.0.0.1`])
  expect(plan([ingress('a/web', host), ...rivals()]).records).toEqual([`${host} 10.0.0.2`])
  expect(plan([service('a/web', { hostname: host }, []), ...rivals()]).records).toEqual([`${host} `])
})

test('a name that is added to an old Service counts from the update', async () => {
  const api = await openMemoryApi()
  try {
    const stored = api.client.resource(services, 'default')
    const old = await stored.create({
      metadata: { name: 'old' },
      spec: { type: 'ExternalName', externalName: 'x.test' },
    })
    expect(old.metadata?.annotations).toBeUndefined()
    const annotations = { 'external-dns.kubernetes.io/hostname': 'web.z.test' }
    const updated = await stored.update({ ...old, metadata: { ...old.metadata, annotations } })
    expect(Object.keys(claimRecordOf(updated).added!)).toEqual(['dns:web.z.test'])
  } finally {
    await closeMemoryApi(api)
  }
})

test.each(['wpad.z.test', 'wpad.x.z.test', '*.z.test', 'z.test', 'hub.z.test'])('%s is reserved', (hostname) => {
  const objects = [service('a/web', { hostname })]
  expect(plan(objects)).toMatchObject({ records: [], reasons: expect.stringContaining('reserved') })
  expect(plan(objects, { 'allow-names': hostname }).records).toHaveLength(1)
})

test.each([
  [{ hostname: '_acme-challenge.web.z.test' }, 'not a valid host name'],
  [{ ttl: 'soon' }, 'ttl'],
  [{ target: '10.0.0.256' }, 'target is invalid'],
  [{ target: '10.0.0.1,x.test' }, 'target is invalid'],
  [{ controller: 'other' }, ''],
  [{ hostname: 'web.sub.z.test,webz.test' }, ''],
])('%j publishes nothing', (annotations, reason) => {
  const { wanted, reasons } = plan([service('a/web', { hostname: 'web.z.test', ...annotations } as Texts)])
  expect(wanted.flatMap(({ targets }) => targets)).toEqual([])
  expect(reasons).toContain(reason)
})

test('a node that joins later reserves no name', () => {
  const late = { kind: 'Node', metadata: { name: 'web', creationTimestamp: '2030-01-01T00:00:00Z' } }
  expect(plan([ingress('a/web', 'web.z.test'), late]).records).toHaveLength(1)
})

test('only the listed namespaces publish', () => {
  const objects = ['a', 'b'].map((name) => service(`${name}/web`, { hostname: `${name}.z.test`, ttl: '5m' }))
  expect(plan(objects, { namespaces: 'b' }).wanted).toMatchObject([{ name: 'b.z.test', ttl: 300 }])
})

test("a route gets its Gateway's address for the hosts that the listener accepts", () => {
  const listeners = [{ name: 'http', port: 80, hostname: '*.x.z.test', allowedRoutes: { namespaces: { from: 'All' } } }]
  const gateway = object(
    'Gateway',
    'a/main',
    {},
    { spec: { listeners }, status: { addresses: [{ value: '10.0.0.3' }] } },
  )
  const parentRef = { namespace: 'a', name: 'main' }
  const route = object(
    'HTTPRoute',
    'b/web',
    { target: '10.6.6.6' },
    {
      spec: { parentRefs: [parentRef], hostnames: ['web.x.z.test', 'web.z.test'] },
      status: { parents: [{ parentRef, conditions: [{ type: 'Accepted', status: 'True' }] }] },
    },
  )
  expect(plan([gateway, route]).records).toEqual(['web.x.z.test 10.0.0.3'])
})

test.each(['a.web.x.z.test', '*.web.x.z.test'])(
  "%s would hide web.x.z.test from another namespace's wildcard",
  (host) => {
    const wildcard = ingress('a/all', '*.x.z.test')
    for (const rival of [ingress('b/web', host), service('b/web', { hostname: host })])
      expect(plan([wildcard, rival])).toMatchObject({
        records: ['*.x.z.test 10.0.0.2'],
        reasons: expect.stringContaining('web.x.z.test belongs to the older Ingress a/all'),
      })
    expect(plan([wildcard, ingress('a/web', host)]).records).toHaveLength(2)
    expect(plan([ingress('b/web', host), ingress('a/all', '*.x.z.test')]).records).toHaveLength(2)
    wildcard.metadata!.annotations!['skein.local/share-host'] = 'b'
    expect(plan([wildcard, ingress('b/web', host)]).records).toHaveLength(2)
  },
)

test.each(['z.test', 'x.z.test'])('a wildcard certificate for %s is no request for a wildcard record', (domain) => {
  const objects = ['a', 'b'].map((name) => {
    const spec = { rules: [{ host: `${name}.${domain}` }], tls: [{ hosts: [`*.${domain}`] }] }
    return object('Ingress', `${name}/web`, {}, { spec, status: statusOf(['10.0.0.2']) })
  })
  expect(plan(objects)).toMatchObject({ records: [`a.${domain} 10.0.0.2`, `b.${domain} 10.0.0.2`], reasons: '' })
})

test('the advice has the whole list, because a shorter list would delete records', () => {
  const objects = [ingress('c/web', 'web.z.test'), ingress('a/all', '*.z.test')]
  const { reasons } = plan(objects, { namespaces: 'a,b', 'allow-names': 'z.test' })
  expect(reasons).toContain('skein dns add z.test --site shop --namespaces a,b,c')
  expect(reasons).toContain("skein dns add z.test --site shop --allow-names 'z.test,*.z.test'")
})

test('one namespace cannot fill the zone', () => {
  const many = Array.from({ length: 510 }, (_, index) => ingress(`a/h${index}`, `h${index}.z.test`))
  expect(plan([...many, ingress('b/web', 'web.z.test')]).records.slice(500)).toEqual(['web.z.test 10.0.0.2'])
})

test('sites with bound namespaces each get the same names with their own addresses', () => {
  const objects = ['shop', 'depot'].flatMap((site, index) => [
    { kind: 'Namespace', metadata: { name: site, labels: bindingLabels(site) } },
    ingress(`${site}/till`, 'till.z.test', [`192.168.${index + 1}.2`]),
    service(`${site}/db`, { hostname: 'db.z.test' }, [`192.168.${index + 1}.2`]),
  ])
  expect(plan(objects, { site: 'depot' })).toMatchObject({
    records: ['till.z.test 192.168.2.2', 'db.z.test 192.168.2.2'],
    reasons: '',
  })
  expect(plan(objects, { site: 'hub' }).records).toEqual([])
})
