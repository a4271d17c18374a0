/** Three nodes behind BIRD, and then behind FRR. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { nextHops, nodeAsn, type Router, routerAsn, startBird, startFrr } from '../lab/bgp/routers.ts'
import { balanced, birdPids, clientAddress, RoutedSite, routerAddress } from '../lab/bgp/site.ts'
import { ChatClient } from '../lab/chat.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import { tellingPods } from '../lab/telling-pods.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(600_000)

const at = (last: number) => `203.0.113.${last}`
const [spread, single, chatLocal, chatCluster, six] = [at(1), at(2), at(3), at(4), '2001:db8::1']
const local = { externalTrafficPolicy: 'Local' } as const
let lab: Lab
let site: RoutedSite

const allRouted = () => site.routes(spread, 1, 2, 3)
const hasBfd = () => until('BFD', async () => (await site.sessions()).every(({ bfd }) => bfd === 'up'))
const warningsOf = async (index: number) => (await site.servers[index]!.status())?.remarks?.join('\n') ?? ''

/** What the router's kernel reports about pool addresses during an action. */
async function routeChanges(action: () => Promise<void>): Promise<string[]> {
  const monitor = Bun.spawn(site.gateway.command(['ip', '-o', 'monitor', 'route']), { stderr: 'ignore' })
  await Bun.sleep(500)
  await action().finally(() => monitor.kill())
  return (await monitor.stdout.text()).split('\n').filter((line) => line.includes('203.0.113.'))
}

beforeAll(async () => {
  lab = await Lab.forTest('bgp3')
  site = await RoutedSite.create(lab, 3, { images: ['busybox', 'chat'] })
  const { first, servers } = site
  await first.up()
  await first.pack(servers.slice(1))
  await Promise.all(servers.slice(1).map((server) => server.up()))
  await until('three voters', async () => (await first.status())?.quorum?.voters.length === 3, 300_000)
  await first.ask('pool', 'add', 'routed', '203.0.113.0/24', '2001:db8::/120')
  await first.kubectl(['apply', '-f', join(import.meta.dir, '../fixtures/chat/chat.yaml')])
  await first.kubectl(['delete', 'cronjob', 'clock'])
  const stdin = manifest(
    tellingPods('web'),
    tellingPods('single', { nodeSelector: { 'kubernetes.io/hostname': 's2' } }),
    balanced('spread', 'web', `${spread},${six}`, local),
    balanced('single', 'single', single, local),
    balanced('chat-local', 'chat', chatLocal, local),
    balanced('chat-cluster', 'chat', chatCluster),
  )
  await first.kubectl(['apply', '-f', '-'], { stdin })
  await first.kubectl(['create', 'ingress', 'chat', '--rule=/*=chat:80'])
  await first.kubectl(['rollout', 'status', 'deployment/chat', '--timeout=150s'])
})

afterAll(() => lab?.close())

describe.each([
  ['BIRD', startBird],
  ['FRR', startFrr],
])('%s', (_, startRouter) => {
  let router: Router

  beforeAll(async () => {
    router = await startRouter(site.routerOptions(true))
    await site.addPeer(routerAddress, '--bfd', '--dual-stack', '--community', '64512:7')
    await allRouted()
    await hasBfd()
  })

  afterAll(async () => {
    await router.stop()
    await site.first.ask('bgp', 'remove', 'router')
  })

  test('ECMP, the Local policy, communities and IPv6; nothing is imported', async () => {
    const answers: string[] = []
    for (let count = 0; count < 150; count++) answers.push(await site.get(spread))
    const shares = [1, 2, 3].map((number) => answers.filter((one) => one === `s${number} ${clientAddress}`).length)
    expect(shares).not.toContain(0)
    await site.routes(single, 2)
    expect(await router.describe(`${spread}/32`)).toMatch(/64512[:,]7/)
    await untilEqual('IPv6 paths', async () => (await nextHops(site.gateway, six)).length, 3)
    await site.answers(`[${six}]`)
    expect(await site.first.host.output(['ip', 'route', 'show', 'proto', '12'])).toBe('')
    // A routing loop would end with an ICMP error, and not with curl's timeout.
    expect((await site.client.run(['curl', '-sm1', '--noproxy', '*', `http://${spread}:81/`])).exitCode).toBe(28)
  })

  test('WebSockets survive a rolling restart of the agents', async () => {
    const ingress = await site.first.kubectl([
      'get',
      'ingress',
      'chat',
      '-o',
      'jsonpath={.status.loadBalancer.ingress[0].ip}',
    ])
    await site.routes(ingress, 1, 2, 3)
    const clients = Array.from(
      { length: 12 },
      (_, index) => new ChatClient(site.client, `ws://${[chatLocal, chatCluster, ingress][index % 3]}/`, `c${index}`),
    )
    try {
      await Promise.all(clients.map((client) => client.heard((line) => line.includes(`${client.name} says`))))
      const changes = await routeChanges(async () => {
        for (const server of site.servers) {
          await server.end(server.name === 's2' ? 'SIGKILL' : 'SIGTERM')
          await server.up()
          await Bun.sleep(5000)
        }
      })
      for (const client of clients) {
        const heard = client.lines.length
        await client.heard(() => client.lines.length > heard)
        expect(client.closes).toBe(0)
      }
      expect(changes).toEqual([])
    } finally {
      await Promise.all(clients.map((client) => client.end()))
    }
  })

  test('BFD notices a silent link, and two flaps raise a warning', async () => {
    for (let count = 1; count <= 2; count++) {
      await Bun.sleep(3000)
      // Both ends keep their carrier.
      await site.gateway.output(['ip', 'link', 'set', 'host13', 'nomaster'])
      await site.routes(spread, 1, 2)
      expect(await site.get(spread)).toMatch(/^s[12] /)
      await until('the node notices', async () => (await warningsOf(2)).includes('with router is down'))
      expect((await warningsOf(2)).includes('lost at least twice')).toBe(count >= 2)
      await site.gateway.output(['ip', 'link', 'set', 'host13', 'master', 'lan'])
      await allRouted()
      await site.peerSays('3 of 3')
      await hasBfd()
    }
  })

  test('mistakes are explained, and a broken reference withdraws nothing', async () => {
    const changes = await routeChanges(async () => {
      await site.patchPeer({ bfdProfile: 'missing' })
      await site.peerSays('there is no BFDProfile "missing"')
      await Bun.sleep(2000)
    })
    expect(changes).toEqual([])
    const correct = {
      bfdProfile: 'router',
      myASN: nodeAsn,
      peerASN: routerAsn,
      peerAddress: routerAddress,
      peerPort: 179,
      password: null,
      passwordSecret: { name: 'bgp-router' },
    }
    const mistakes = {
      'has the AS number 64513, not 64999': { peerASN: 64999 },
      'does not expect the AS number 64998': { myASN: 64998 },
      'the same password': { password: 'wrong', passwordSecret: null },
      'refuses connections to port 180': { peerPort: 180, passwordSecret: null },
      '192.168.7.77 is unreachable': { peerAddress: '192.168.7.77' },
      'not on a network of the node': { peerAddress: '51.10.0.7' },
    }
    for (const [sentence, mistake] of Object.entries(mistakes)) {
      await site.patchPeer({ ...correct, ...mistake })
      await site.peerSays(sentence)
    }
    await site.patchPeer(correct)
    await allRouted()
  })

  test('with graceful restart, a killed BIRD loses no route', async () => {
    await router.stop()
    await site.patchPeer({ bfdProfile: null, enableGracefulRestart: true })
    await site.peerSays('0 of 3')
    router = await startRouter(site.routerOptions(false))
    await allRouted()
    await site.peerSays('3 of 3')
    await Bun.sleep(3000)
    const changes = await routeChanges(async () => {
      process.kill((await birdPids(site.servers[1]!))[0]!, 'SIGKILL')
      await site.peerSays('2 of 3')
      expect(await site.get(single)).toStartWith('s2')
      await site.peerSays('3 of 3')
      await Bun.sleep(12_000)
    })
    expect(changes.filter((line) => line.startsWith('Deleted') || !line.includes('192.168.7.12'))).toEqual([])
  })
})

describe('a peer with graceful restart', () => {
  let router: Router

  beforeAll(async () => {
    router = await startBird(site.routerOptions(false))
    await site.addPeer(routerAddress, '--graceful-restart')
    await allRouted()
    await site.peerSays('3 of 3')
  })

  afterAll(() => router.stop())

  test('an idle cluster writes nothing', async () => {
    const versions = () =>
      site.first.kubectl([
        'get',
        '-A',
        'nodes,secrets,bgppeers,bgpadvertisements',
        '-o',
        'jsonpath={.items[*].metadata.resourceVersion}',
      ])
    await Bun.sleep(10_000)
    const before = await versions()
    await Bun.sleep(20_000)
    expect(await versions()).toBe(before)
  })

  test('a removed node withdraws its routes', async () => {
    await site.first.ask('node', 'remove', 's3')
    await site.routes(spread, 1, 2)
    await untilEqual('BIRD', () => birdPids(site.servers[2]!), [])
  })
})
