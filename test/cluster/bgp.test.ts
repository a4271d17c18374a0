/** One node and BIRD as its router. bgp.long.ts has several nodes, BFD and FRR. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { nextHops, type Router, routerPassword, startBird } from '../lab/bgp/routers.ts'
import { balanced, birdPids, clientAddress, RoutedSite, routerAddress } from '../lab/bgp/site.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import { tellingPods } from '../lab/telling-pods.ts'
import { untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

const address = '203.0.113.1'
let lab: Lab
let site: RoutedSite
let router: Router

beforeAll(async () => {
  lab = await Lab.forTest('bgp')
  site = await RoutedSite.create(lab, 1)
  await site.first.up()
  router = await startBird(site.routerOptions(false))
  await site.first.ask('pool', 'add', 'routed', '203.0.113.0/24')
  const stdin = manifest(tellingPods('web'), balanced('web', 'web', address, { externalTrafficPolicy: 'Local' }))
  await site.first.kubectl(['apply', '-f', '-'], { stdin })
  await site.addPeer(
    routerAddress,
    '--community',
    '64512:7',
    'large:64512:1:2',
    '--pod-clients',
    '51.10.0.0/24',
    '--import-routes',
    '10.0.0.0/8',
    '192.168.0.0/16',
  )
})

afterAll(async () => {
  await router?.stop()
  await lab?.close()
})

test('a client behind the router reaches a Service and a pod', async () => {
  await untilEqual('the Service', () => site.get(address), `s1 ${clientAddress}`)
  const pod = await site.first.kubectl(['get', 'pods', '-o', 'jsonpath={.items[0].status.podIP}'])
  await untilEqual('the pod', () => site.get(`${pod}:8080`), `s1 ${clientAddress}`)
  const route = await router.describe(`${address}/32`)
  for (const community of ['(64512,7)', '(64512, 1, 2)']) expect(route).toContain(community)
  await site.peerSays('1 of 1 established')
  expect((await site.first.skein(['network', '--data-dir', site.first.dataDirectory])).stdout).toMatch(
    /s1 +established/,
  )
  const metrics = await site.first.kubectl(['get', '--raw', '/metrics'])
  expect(metrics).toContain('skein_bgp_session_up{peer="router"} 1')
})

test('only the harmless route is imported', async () => {
  await untilEqual('the route', () => nextHops(site.first.host, '10.200.0.0/24'), [routerAddress])
  expect((await site.first.host.output(['ip', 'route', 'show', 'proto', '12'])).trim().split('\n')).toHaveLength(1)
})

test('the next agent adopts BIRD, and explains a wrong AS number', async () => {
  const pids = await birdPids(site.first)
  await site.first.end('SIGTERM')
  await site.answers(address)
  await site.first.up()
  expect(await site.patchPeer({ vrf: 'red' }).catch(String)).toContain('spec.vrf: VRFs are not supported')
  await site.patchPeer({ peerASN: 64999 })
  await site.peerSays('has the AS number 64513, not 64999: correct peerASN')
  expect(await birdPids(site.first)).toEqual(pids)
})

test('removing the peer ends BIRD and leaves no password', async () => {
  await site.first.ask('bgp', 'remove', 'router')
  await untilEqual('BIRD', () => birdPids(site.first), [])
  expect(await site.first.kubectl(['-n', 'metallb-system', 'get', 'secrets,bgpadvertisements', '-o', 'name'])).toBe('')
  expect(await Bun.file(`${site.first.directory}/agent.log`).text()).not.toContain(routerPassword)
})
