/** Other kinds of session, in a dual-stack cluster with a second site. */
import { afterAll, afterEach, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { nextHops, nodeAsn, type Router, startBird } from '../lab/bgp/routers.ts'
import { balanced, RoutedSite, routerAddress } from '../lab/bgp/site.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import { tellingPods } from '../lab/telling-pods.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(900_000)

const [four, six] = ['203.0.113.1', '2001:db8::1']
const nearRouter = ['--node-selector', 'kubernetes.io/hostname=s1']
let lab: Lab
let site: RoutedSite
let router: Router | undefined

const hasBfd = () => until('BFD', async () => (await site.sessions())[0]?.bfd === 'up')

beforeAll(async () => {
  lab = await Lab.forTest('bgp2')
  site = await RoutedSite.create(lab, 1, {
    flags: ['--cluster-cidr', '10.42.0.0/16,fd10:42::/48', '--service-cidr', '10.43.0.0/16,fd10:43::/112'],
  })
  const far = await lab.publicServer('far', 50, { flags: ['--dht', 'none'], images: [] })
  await far.host.output(['ip', 'route', 'replace', 'default', 'via', '51.10.0.7'])
  await site.first.up()
  await far.up(['--join', await site.first.token()])
  await site.first.ask('pool', 'add', 'routed', '203.0.113.0/24', '2001:db8::/120')
  const pods = tellingPods('web', { nodeSelector: { 'kubernetes.io/hostname': 's1' } })
  const service = balanced('web', 'web', `${four},${six}`, {
    ipFamilyPolicy: 'RequireDualStack',
    externalTrafficPolicy: 'Local',
  })
  await site.first.kubectl(['apply', '-f', '-'], { stdin: manifest(pods, service).replace('0.0.0.0:8080', '8080') })
})

afterEach(async () => {
  await router?.stop()
  await site.first.ask('bgp', 'remove', 'router')
})

afterAll(() => lab?.close())

test('an IPv6 session carries Services and pod ranges of both families', async () => {
  router = await startBird(site.routerOptions(true))
  await site.addPeer('fd07::1', '--bfd', '--dual-stack', '--pod-clients', 'fd51::/64', '192.0.2.0/24', ...nearRouter)
  await hasBfd()
  await site.answers(four)
  await untilEqual('IPv6', () => site.get(`[${six}]`), 's1 [fd51::99]')
  const [podFour, podSix] = (
    await site.first.kubectl(['get', 'pods', '-o', 'jsonpath={.items[0].status.podIPs[*].ip}'])
  ).split(' ')
  await site.answers(`[${podSix}]:8080`)
  // The router has the route, but the client is outside the allowed networks.
  await site.routes(await site.first.kubectl(['get', 'node', 's1', '-o', 'jsonpath={.spec.podCIDR}']), 1)
  expect(await site.get(`${podFour}:8080`)).toBe('')
})

test('iBGP with timers, a router ID, a local preference and an aggregate', async () => {
  router = await startBird({ ...site.routerOptions(false), sessionOptions: `local as ${nodeAsn}; direct;` })
  await site.addPeer(routerAddress, ...nearRouter)
  await site.patchPeer({
    peerASN: null,
    dynamicASN: 'internal',
    routerID: '192.0.2.9',
    holdTime: '9s',
    keepaliveTime: '2s',
    connectTime: '1s',
    sourceAddress: '192.168.7.11',
  })
  const metadata = { name: 'wide', namespace: 'metallb-system' }
  const stdin = manifest({
    apiVersion: 'metallb.io/v1beta1',
    kind: 'BGPAdvertisement',
    metadata,
    spec: { aggregationLength: 24, localPref: 250 },
  })
  await site.first.kubectl(['apply', '-f', '-'], { stdin })
  await site.routes('203.0.113.0/24', 1)
  expect(await router.describe('203.0.113.0/24')).toContain('local_pref: 250')
  await site.first.kubectl(['delete', '-f', '-'], { stdin })
  await site.routes('203.0.113.0/24')
  expect(await nextHops(site.gateway, four)).toHaveLength(1)
})

test('multihop eBGP with BFD and any external AS number', async () => {
  router = await startBird({
    ...site.routerOptions(true),
    neighbours: ['192.168.7.11'],
    sessionOptions: 'multihop; local 51.10.0.7;',
  })
  await site.addPeer('51.10.0.7', '--bfd', '--multihop', ...nearRouter)
  await site.patchPeer({ peerASN: null, dynamicASN: 'external' })
  await hasBfd()
  await until('the route', async () =>
    (await router!.describe(`${four}/32`).catch(String)).includes('next_hop: 192.168.7.11'),
  )
})
