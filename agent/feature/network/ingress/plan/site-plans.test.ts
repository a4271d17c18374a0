import { expect, test } from 'bun:test'
import { hostClaimsAnnotation } from '../../../../../api/object/host-claims.ts'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { bindingLabels, boundSiteLabel, siteLabel } from '../../../../../api/object/site.ts'
import { controllerName } from '../model/classes.ts'
import { sharedSite } from '../model/model.ts'
import { Proxies } from '../status/addresses.ts'
import { overviewOf } from '../status/overview.ts'
import { storedObjects } from '../test/stored-objects.ts'
import { SitePlans } from './site-plans.ts'

const gateway = (namespace: string, hostname: string) => ({
  kind: 'Gateway',
  metadata: { namespace, name: 'web', uid: namespace },
  spec: { gatewayClassName: 'skein', listeners: [{ name: 'http', protocol: 'HTTP', port: 80, hostname }] },
})

const site = (name: string, address: string) => [
  { kind: 'Namespace', metadata: { name, labels: bindingLabels(name) } },
  {
    kind: 'Node',
    metadata: {
      name,
      labels: { [siteLabel]: name },
      annotations: {
        'skein.local/host': JSON.stringify({ addresses: [address] }),
        'skein.local/proxy': '{"ports":[80]}',
      },
    },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  },
  gateway(name, 'till.test'),
]

const ingress = (namespace: string, year: number, host = 'pay.test') => ({
  kind: 'Ingress',
  metadata: {
    namespace,
    name: 'web',
    uid: namespace,
    annotations: { [hostClaimsAnnotation]: JSON.stringify({ created: `${year}-01-01T00:00:00Z` }) },
    creationTimestamp: `${year}-01-01T00:00:00Z`,
  },
  spec: {
    ingressClassName: 'skein',
    rules: [
      {
        host,
        http: {
          paths: [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }],
        },
      },
    ],
  },
})

const facts = {
  nodeName: 'south',
  serviceCidr: '10.43.0.0/16',
  hostAddresses: [],
  reservedPorts: [],
  unloadable: new Set<string>(),
  nowMs: 0,
}

test('a node serves its own site and unbound namespaces, and reports each Gateway once, with the addresses of its site', () => {
  const objects = storedObjects([
    { kind: 'GatewayClass', metadata: { name: 'skein' }, spec: { controllerName } },
    gateway('all', 'wiki.test'),
    ...site('north', '192.168.1.2'),
    ...site('south', '192.168.2.2'),
  ] as KubernetesObject[])
  const plans = new SitePlans(objects, facts)
  expect(plans.own.gateways.map((one) => one.gateway.metadata!.namespace)).toEqual(['all', 'south'])
  expect([...plans].flatMap((one) => overviewOf(one, objects))).toMatchObject([
    { name: 'all/web', addresses: ['192.168.1.2', '192.168.2.2'], problems: [] },
    { name: 'north/web', addresses: ['192.168.1.2'], problems: [] },
    { name: 'south/web', addresses: ['192.168.2.2'], problems: [] },
  ])
})

test("an unbound namespace does not get a bound namespace's host in the other sites", () => {
  const objects = storedObjects([
    { kind: 'IngressClass', metadata: { name: 'skein' }, spec: { controller: controllerName } },
    ...site('north', '192.168.1.2'),
    ...site('south', '192.168.2.2'),
    ...['north', 'south', 'tenant'].map((namespace, at) => ingress(namespace, 2020 + at)),
  ] as KubernetesObject[])
  const rows = [...new SitePlans(objects, facts)].flatMap((one) => overviewOf(one, objects))
  expect(rows.filter(({ problems }) => problems.join().includes('belongs to')).map(({ name }) => name)).toEqual([
    'tenant/web',
  ])
})

test.each([
  ['tenant', 'south', true],
  ['tenant', 'office', true],
  ['south', 'south', false],
])("a wildcard of %s on the node %s leaves out another site's host: %p", (namespace, nodeName, isLeftOut) => {
  const objects = storedObjects([
    { kind: 'IngressClass', metadata: { name: 'skein' }, spec: { controller: controllerName } },
    ...site('north', '192.168.1.2'),
    ...site('south', '192.168.2.2'),
    ingress('north', 2020, 'pay.shop.test'),
    ingress(namespace, 2021, '*.shop.test'),
  ] as KubernetesObject[])
  const { hosts } = new SitePlans(objects, { ...facts, nodeName }).own.ports.get(80)!.sites.get(sharedSite)!
  expect(hosts.get('?.shop.test')!.rules).not.toBeEmpty()
  expect<unknown>(hosts.get('pay.shop.test')?.rules).toEqual(isLeftOut ? [] : undefined)
})

const web = { service: { name: 'web', port: { number: 80 } } }

test.each([
  ['a rule without a host', ingress('tenant', 2021, ''), true],
  ['an older rule without a host', ingress('tenant', 2019, ''), true],
  ['a default backend', { ...ingress('tenant', 2021), spec: { ingressClassName: 'skein', defaultBackend: web } }, true],
  ["a bound namespace's rule without a host", ingress('south', 2021, ''), false],
])("%s and another site's host", (_, catchAll, isLeftOut) => {
  const objects = storedObjects([
    { kind: 'IngressClass', metadata: { name: 'skein' }, spec: { controller: controllerName } },
    ...site('north', '192.168.1.2'),
    ...site('south', '192.168.2.2'),
    ingress('north', 2020, 'pay.shop.test'),
    catchAll,
  ] as KubernetesObject[])
  const { hosts } = new SitePlans(objects, facts).own.ports.get(80)!.sites.get(sharedSite)!
  expect<unknown>(hosts.get('pay.shop.test')).toEqual(isLeftOut ? { rules: [], fallback: [] } : undefined)
})

test.each([
  ['only it is on the network', '192.168.2.0/24', {}, '192.168.1.240'],
  ['another site has the same network', '192.168.1.0/24', {}, '192.168.1.2'],
  ['it was there first', '192.168.1.0/24', { [boundSiteLabel]: 'north' }, '192.168.1.240'],
])("a protected namespace's routes keep the proxy's pool address, or not, if %s", (_, ofSouth, labels, address) => {
  const [north, south] = [site('north', '192.168.1.2'), site('south', '192.168.2.2')] as KubernetesObject[][]
  north![1]!.metadata!.annotations!['skein.local/networks'] = '192.168.1.0/24'
  south![1]!.metadata!.annotations!['skein.local/networks'] = ofSouth
  const shared = {
    kind: 'Service',
    metadata: { namespace: 'kube-system', name: 'skein-ingress', labels },
    status: { loadBalancer: { ingress: [{ ip: '192.168.1.240' }] } },
  }
  const objects = storedObjects([...north!, ...south!, shared])
  expect(new Proxies(objects, 'north').addresses([80])).toEqual([address])
  expect(new Proxies(objects, 'south').addresses([80])).toEqual(['192.168.2.2'])
})
