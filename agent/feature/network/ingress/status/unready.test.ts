import { expect, test } from 'bun:test'
import type { Objects } from '../model/plan-input.ts'
import { unreadyBackends } from './unready.ts'

const objects = {
  get: (_: unknown, key: string) => ({ spec: { type: key === 'shop/outside' ? 'ExternalName' : 'ClusterIP' } }),
  slicesOf: (key: string) => [{ endpoints: [{ conditions: { ready: key === 'shop/web' } }] }],
} as unknown as Objects
const backends = ['web', 'db', 'db', 'outside'].map((name) => ({ name }))

test.each([
  ['Ingress', { rules: [{ http: { paths: backends.map((service) => ({ backend: { service } })) } }] }],
  [
    'HTTPRoute',
    { rules: [{ backendRefs: [...backends, { name: 'old', weight: 0 }, { name: 'x', namespace: 'bank' }] }] },
  ],
  ['IngressRoute', { routes: [null, { services: 7 }, { services: backends }] }],
])('an %s has a problem for each Service without a ready endpoint', (kind, spec) => {
  const object = { kind, metadata: { namespace: 'shop' }, spec }
  expect(unreadyBackends(object, objects, false)).toEqual(['the Service shop/db has no ready endpoint: check its pods'])
})
