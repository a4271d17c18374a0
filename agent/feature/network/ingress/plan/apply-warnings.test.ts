import { expect, spyOn, test } from 'bun:test'
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { StoredObjects } from '../../../../../api/object/object-check.ts'
import { AnnotationReader, nginx } from '../model/annotation-reader.ts'
import { annotationCatalogue, settingCatalogue } from '../nginx/catalogue.ts'
import { readSettings } from '../nginx/config-map.ts'
import { storedObjects } from '../test/stored-objects.ts'
import { admissionSources, ingressFindings, settingsFindings } from './apply-warnings.ts'
import { createPlan } from './plan.ts'

type Values = Record<string, string>

function stored(all: KubernetesObject[]): StoredObjects {
  const { get, list } = storedObjects(all)
  return {
    list: (ref) => list(ref),
    get: (ref, namespace, name) => {
      const object = get(ref, namespace ? `${namespace}/${name}` : name)
      return object && { object }
    },
  }
}

const ingress = (values: Values) => ({
  kind: 'Ingress' as const,
  metadata: {
    namespace: 'shop',
    name: 'web',
    annotations: Object.fromEntries(Object.entries(values).map(([name, text]) => [nginx + name, text])),
  },
  spec: { ingressClassName: 'skein', rules: [{ host: 'shop.test' }] },
})
const settings = (data: Values, namespace = 'kube-system', name = 'skein-ingress') => ({
  kind: 'ConfigMap' as const,
  metadata: { namespace, name },
  data,
})
const ofIngress = (values: Values, ...others: KubernetesObject[]) =>
  ingressFindings(ingress(values), stored(others), 'cluster.local')
const ofSettings = (data: Values) => settingsFindings(settings(data), stored([]), 'cluster.local')

/** The values without which related annotations are not read. */
const switches = { affinity: 'cookie', canary: 'true', 'enable-cors': 'true', 'auth-type': 'basic' }

test.each([
  [
    'annotation',
    annotationCatalogue,
    (name: string) =>
      ofIngress({
        ...switches,
        ...Object.fromEntries(
          [
            'auth-url',
            'auth-tls-secret',
            'default-backend',
            'mirror-target',
            'canary-by-header',
            name.replace(/-code$/, ''),
          ].map((one) => [one, 'x']),
        ),
        [name]: '192.0.2.1',
      }),
  ],
  ['key', settingCatalogue, (name: string) => ofSettings({ [name]: '192.0.2.1' })],
] as const)('each %s of the catalogue is either read or named in a warning', (_, catalogue, apply) => {
  using read = spyOn(AnnotationReader.prototype, 'read')
  for (const [name, { support }] of catalogue) {
    read.mockClear()
    const findings = apply(name)
    const isIgnored = findings.some(
      ({ field, message }) => !field.includes('[') && message.split(/[ ,/]/).includes(name),
    )
    if (name !== 'bind-address') expect([name, isIgnored]).toEqual([name, support !== 'supported'])
    if (support === 'supported') expect(read.mock.calls.map(([key]) => key)).toContain(nginx + name)
  }
})

test('empty and harmless values, and objects that may be applied next, cause no warning', () => {
  expect(
    ofIngress({
      'ssl-ciphers': '',
      'proxy-buffering': 'off',
      'auth-tls-secret': 'ca',
      'auth-url': 'https://shop.test/auth',
    }),
  ).toEqual([])
})

test('a destination that is not allowed is named with the remedy', () => {
  const values = { 'auth-url': 'http://sso.auth.svc.cluster.local/' }
  expect(ofIngress(values)[0]?.message).toMatch(/503.*"auth\/sso".*ingress-destinations/)
  expect(ofIngress(values, settings({ 'allowed-destinations': '*' }))).toHaveLength(1)
  expect(ofIngress(values, settings({ 'allowed-destinations': 'auth/*' }))).toEqual([])
  expect(
    ofIngress(values, settings({ 'allowed-destinations': 'auth/*' }, 'ingress-nginx', 'ingress-nginx-controller')),
  ).toHaveLength(1)
})

test.each<Values>([
  { 'whitelist-source-range': '10.0.0/8' },
  { 'allowlist-source-range': '10.0.0/8' },
  { 'global-auth-url': 'sso' },
  { 'http-snippet': 'deny all;' },
  { 'bind-address': '192.0.2.1' },
])("the setting %j is refused, and in ingress-nginx's ConfigMap it closes the Ingresses", (data) => {
  expect(ofSettings(data)).toMatchObject([{ severity: 'error', field: `data[${Object.keys(data)}]` }])
  const facts = {
    nodeName: '',
    serviceCidr: '',
    hostAddresses: [],
    reservedPorts: [],
    unloadable: new Set<string>(),
    nowMs: 0,
  }
  const reasons = (...more: KubernetesObject[]) =>
    createPlan(
      storedObjects([ingress({}), settings(data, 'ingress-nginx', 'ingress-nginx-controller'), ...more]),
      facts,
    ).problems.map(({ reason }) => reason)
  const installed = { kind: 'IngressClass', metadata: { name: 'nginx' }, spec: { controller: 'k8s.io/ingress-nginx' } }
  expect(reasons()).toContain('Closed')
  expect(reasons(installed)).toEqual([])
})

test('a misspelled proxy-ssl-verify closes the site', () => {
  expect(ofIngress({ 'proxy-ssl-verify': 'yes', 'proxy-ssl-secret': 'ca' })[0]?.message).toContain('503')
})

test("a canary's own access rules are named as ignored", () => {
  expect(ofIngress({ canary: 'true', 'whitelist-source-range': '192.0.2.1' })[0]?.message).toContain('main Ingress')
  expect(ofIngress({ canary: 'true' })).toEqual([])
})

test("new settings must not silently drop the access rules of ingress-nginx's ConfigMap", () => {
  const inUse = settings(
    { 'block-cidrs': '192.0.2.1', 'use-gzip': 'true' },
    'ingress-nginx',
    'ingress-nginx-controller',
  )
  const apply = (data: Values, ...more: KubernetesObject[]) =>
    settingsFindings(settings(data), stored([inUse, ...more]), '')
  expect(apply({ 'use-gzip': 'true' })).toMatchObject([{ severity: 'error', field: 'data[block-cidrs]' }])
  expect(apply({ 'block-cidrs': '' })).toMatchObject([
    { severity: 'warning', message: expect.stringContaining('use-gzip') },
  ])
  expect(apply({}, settings({}))).toEqual([])
})

test.each(['affinity', 'upstream-hash-by'])("a canary's own %s is named as ignored", (name) => {
  expect(ofIngress({ canary: 'true', [name]: 'cookie' })).toMatchObject([
    { field: `metadata.annotations[${nginx}${name}]` },
  ])
  expect(ofIngress({ [name]: 'cookie' })).toEqual([])
})

test('an empty list of locations exempts no path', () => {
  const read = (data: Values) => readSettings('kube-system/skein-ingress', data, admissionSources(stored([]), ''))
  expect(read({}).openPaths).toEqual(['/.well-known/acme-challenge'])
  expect(read({ 'no-auth-locations': '' }).openPaths).toEqual([])
  expect(read({ 'no-tls-redirect-locations': '' }).plainPaths).toEqual([])
})
