import { expect, test } from 'bun:test'
import { MemoryLinkNetwork } from '../../../mesh/link/test/memory-links.ts'
import { decodeReport, PodReports } from './pod-reports.ts'
import { SiteEndpoints } from './site-endpoints.ts'

const siteNodes = new Set(['a', 'b'])
const stored = { addresses: ['10.42.1.2'], nodeName: 'b', targetRef: { uid: 'pod' }, conditions: { ready: false } }

function join(network: MemoryLinkNetwork, name: string) {
  const links = network.join(name)
  let changed = () => {}
  const endpoints = new SiteEndpoints(new PodReports(links, (key) => key), () => changed())
  links.setPlan({ standing: new Set(), absent: new Set(), relays: [] })
  links.setPeers(new Map([...siteNodes].map((key) => [key, { udp: [], webSocket: [] }])))
  const web = () => new Set(['default/web'])
  const slices = () => [{ addressType: 'IPv4', endpoints: [stored] }]
  endpoints.start({ service: () => ({}), slices, servicesOf: web, servicesOn: web })
  endpoints.setSurroundings({ avoided: new Map(), siteNodes })
  const seen = () => endpoints.slices('default/web')[0]!.endpoints![0]
  const next = () =>
    new Promise((resolve) => {
      changed = () => resolve(seen())
    })
  return { endpoints, seen, next, [Symbol.dispose]: () => endpoints.stop() }
}

test("a neighbour's report overrides the slices until the neighbour has long been silent", async () => {
  const network = new MemoryLinkNetwork()
  using a = join(network, 'a')
  using b = join(network, 'b')
  for (const ready of [true, false]) {
    const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False' }]
    b.endpoints.podChanged({ metadata: { uid: 'pod' } }, { podIP: '10.42.1.9', conditions })
    expect(await a.next()).toMatchObject({ addresses: ['10.42.1.9'], conditions: { ready } })
  }
  a.endpoints.setSurroundings({ siteNodes, avoided: new Map([['b', { reason: 'silent', rank: 5, isLasting: true }]]) })
  expect(a.seen()).toEqual(stored)
})

test.each(['', 'null', '{"pods":7}', '{"pods":[7]}', '{"pods":[["uid","no address",true]]}'])(
  '%p is no report',
  (text) => {
    expect(decodeReport(Buffer.from(text))).toBeUndefined()
  },
)
