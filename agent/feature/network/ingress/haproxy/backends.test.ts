import { expect, test } from 'bun:test'
import type { StickyCookie, Upstream } from '../model/model.ts'
import { Backends, endpointsOf } from './backends.ts'

test('only a route with a sticky cookie keeps the endpoints on a node that has just fallen silent', () => {
  const [endpoints, stickyEndpoints] = [['10.42.0.2:80'], ['10.42.0.2:80', '10.42.1.2:80']]
  const to: Upstream = { name: 'shop/web:80', protocol: 'http', hasAffinity: false, endpoints, stickyEndpoints }
  const sticky: StickyCookie = { name: 'route', isSecure: false }
  const backends = new Backends()
  for (const treatment of [{}, { sticky }]) backends.nameOf({ weight: 1, to, treatment })
  expect([...backends.all.values()].map(endpointsOf)).toEqual([endpoints, stickyEndpoints])
})
