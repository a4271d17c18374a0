import { expect, test } from 'bun:test'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { createPlan } from '../plan/plan.ts'
import { ingressOf } from '../test/proxy-lab.ts'
import { storedObjects } from '../test/stored-objects.ts'
import { controllerName } from './classes.ts'

const numbers = (count: number) => Array.from({ length: count }, (_, index) => index)
const facts = { nodeName: 'one', serviceCidr: '10.43.0.0/16', hostAddresses: [], reservedPorts: [], nowMs: 0 }

function ingress(name: string, count: number, annotations = {}, namespace = 'lab') {
  const paths = numbers(count).map((index): [string, string, string] => [`/${index}(.*)`, 'Prefix', 'one'])
  return { kind: 'Ingress', ...ingressOf(name, { namespace, paths, annotations }) }
}
const route = (name: string, count: number) => ({
  kind: 'HTTPRoute',
  metadata: { name, namespace: 'lab' },
  spec: {
    parentRefs: [{ name: 'main' }],
    rules: [{ matches: numbers(count).map((index) => ({ path: { value: `/${index}` } })) }],
  },
})
const gateway = (name: string, count: number) => ({
  kind: 'Gateway',
  metadata: { name, namespace: 'lab' },
  spec: {
    gatewayClassName: 'skein',
    listeners: numbers(count).map((index) => ({ name: `l${index}`, port: 8000 + index, protocol: 'HTTP' })),
  },
})

/** The objects are a second apart. The Service `one` has `endpoints.count` endpoints. */
function planOf(objects: KubernetesObject[], endpoints = { count: 0 }) {
  const stored = objects.map((object, index) => ({
    ...object,
    metadata: { ...object.metadata, creationTimestamp: `2026-01-01T00:00:0${index}Z` },
  }))
  const others = [
    { kind: 'GatewayClass', metadata: { name: 'skein' }, spec: { controllerName } },
    { kind: 'Service', metadata: { name: 'one', namespace: 'lab' }, spec: { ports: [{ port: 80 }] } },
  ]
  const slicesOf = () => [
    { addressType: 'IPv4', endpoints: numbers(endpoints.count).map((index) => ({ addresses: [`192.0.2.${index}`] })) },
  ]
  const plan = createPlan({ ...storedObjects([...stored, ...others]), slicesOf }, { ...facts, unloadable: new Set() })
  const refusals = [
    ...plan.problems,
    ...plan.gateways.map(({ gateway, refusal }) => ({ object: gateway, reason: refusal?.reason })),
    ...plan.routes.map(({ route, parents }) => ({ object: route, reason: parents[0]!.refusal?.reason })),
  ]
  const refused = refusals.filter(({ reason }) => reason === 'OverBudget').map(({ object }) => object.metadata!.name)
  return { plan, refused }
}

test('Ingresses and routes share a budget, the oldest first, and other namespaces have their own', () => {
  const { plan, refused } = planOf([
    gateway('main', 1),
    route('z', 4000),
    ingress('y', 4000),
    ingress('x', 200),
    route('w', 200),
    ingress('small', 100),
    ingress('shop', 200, {}, 'shop'),
  ])
  expect(refused).toEqual(['x', 'w'])
  expect([...plan.ports.get(80)!.sites.get('nodes')!.hosts.keys()]).toEqual(['y.test', 'small.test', 'shop.test'])
})

test('regular expressions and listeners have limits of their own', () => {
  const regexes = { 'use-regex': 'true' }
  expect(planOf([ingress('a', 4096, regexes), ingress('b', 1, regexes), ingress('c', 1)]).refused).toEqual(['b'])
  expect(planOf(numbers(5).map((index) => gateway(`g${index}`, 64))).refused).toEqual(['g4'])
})

test('backends times endpoints are limited, also when the endpoints come later', () => {
  const rewriting = ingress('rewriting', 200, { 'rewrite-target': '/$1' })
  expect(planOf([ingress('alike', 200), rewriting], { count: 100 }).refused).toEqual(['rewriting'])
  const endpoints = { count: 1 }
  const { plan } = planOf([rewriting], endpoints)
  expect(plan.upstreamsNow('lab/one').needsPlan).toBe(false)
  endpoints.count = 100
  expect(plan.upstreamsNow('lab/one')).toEqual({ upstreams: [], needsPlan: true })
})

test.each([
  [{ 'whitelist-source-range': '192.0.2.0/24' }, 503],
  [{ 'auth-url': 'https://login.test' }, 503],
  [{}, expect.any(Object)],
])("a refused Ingress with %j does not leave its paths to the host's open Ingress", (annotations, answer) => {
  const paths = numbers(200).map((index): [string, string, string] => [`/admin/${index}`, 'Prefix', 'one'])
  const { plan, refused } = planOf([
    { kind: 'Ingress', ...ingressOf('site', { namespace: 'lab' }) },
    ingress('a', 4000),
    ingress('b', 4000),
    { kind: 'Ingress', ...ingressOf('admin', { namespace: 'lab', host: 'site.test', paths, annotations }) },
  ])
  expect(refused).toEqual(['admin'])
  const answerOf = (host: string) => plan.ports.get(80)!.sites.get('nodes')!.hosts.get(host)!.rules[0]!.targets[0]!.to
  expect([answerOf('site.test'), answerOf('a.test')]).toEqual([answer, expect.any(Object)])
})
