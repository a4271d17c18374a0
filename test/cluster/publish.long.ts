/** A shop behind NAT, a public member, a rendezvous, and a client on the public side. Prints how fast it goes. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { output } from '../lab/command.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { tellingPods, tellingService } from '../lab/telling-pods.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(900_000)

const [atMember, atRendezvous, ofClient] = ['51.10.0.1', '51.10.0.10', '51.10.0.99']
const answer = new RegExp(`^shop \\S+ ${ofClient}$`)
let lab: Lab
let member: Server
let shop: Server
let router: Host
let client: Host
let certificate: string

async function get(at: string, url: string, ...more: string[]): Promise<string> {
  const curl = ['curl', '-sm60', '--noproxy', '*', '--cacert', certificate, '--connect-to', `::${at}:`]
  return (await client.run([...curl, ...more, url])).stdout.trim()
}
const publish = (...words: string[]) => shop.skein(['publish', ...words, '--data-dir', shop.dataDirectory])
const listed = (text: string) => until(text, async () => (await publish('list')).stdout.includes(text))

function ingress(name: string): object {
  const host = `${name}.example.com`
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]
  const metadata = { name, annotations: { 'nginx.ingress.kubernetes.io/ssl-redirect': 'false' } }
  const spec = { rules: [{ host, http: { paths } }], tls: [{ hosts: [host], secretName: 'shop' }] }
  return { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec }
}

beforeAll(async () => {
  lab = await Lab.forTest('pub')
  await lab.rendezvous('meet', 10, 49737)
  client = (await (await lab.segment()).publicHost('client', 99)).host
  const flags = [
    '--dht',
    'none',
    '--rendezvous',
    `${atRendezvous}:49737`,
    '--allow-publish',
    'shop.example.com',
    '2222',
  ]
  member = await lab.publicServer('member', 1, { flags, images: [] })
  ;({ server: shop, router } = await lab.siteServer('shop', 2, 'random', {
    flags: ['--dht', 'none'],
    images: ['busybox'],
  }))
  await member.up()
  await member.pack([shop])
  await shop.up()
  certificate = join(shop.directory, 'tls.crt')
  const key = join(shop.directory, 'tls.key')
  const request =
    'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=shop -addext subjectAltName=DNS:*.example.com'
  await output([...request.split(' '), '-keyout', key, '-out', certificate])
  await shop.kubectl(['create', 'secret', 'tls', 'shop', '--cert', certificate, '--key', key])
  const pods = tellingPods('web', { nodeSelector: { 'kubernetes.io/hostname': 'shop' } })
  await shop.kubectl(['apply', '-f', '-'], {
    stdin: manifest(pods, tellingService('web', 'web'), ingress('shop'), ingress('office')),
  })
  await until('the proxy serves', async () => answer.test(await get(atMember, 'https://office.example.com/')), 300_000)
})

afterAll(() => lab?.close())

test('what nobody allows is not published, and says why; then a port is reached at both', async () => {
  const refused = await publish('add', 'service/web', '2223:80')
  console.log(refused.stdout)
  expect([refused.exitCode, refused.stdout]).toEqual([1, expect.stringContaining('not allowed there')])
  expect(await shop.kubectl(['get', 'service', 'web', '-o', 'jsonpath={.status.conditions[0].reason}'])).toBe(
    'NotPublished',
  )
  expect((await publish('add', 'service/web', '2222:81')).stderr).toContain('matches no TCP port')
  await lab.restartRendezvous('meet', 0, [
    '--allow-publish',
    `${(await publish('key')).stdout.trim()}=*.example.com,2222`,
  ])
  expect((await publish('add', 'service/web', '2222')).exitCode).toBe(0)
  await listed(`port 2222 at ${atRendezvous} and ${atMember}`)
  for (const at of [atRendezvous, atMember]) expect(await get(at, 'http://any:2222/')).toStartWith('shop')
})

test('a NetworkPolicy decides which clients reach a published port', async () => {
  const admit = (cidr: string) => {
    const spec = { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr } }] }] }
    const policy = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'web' }, spec }
    return shop.kubectl(['apply', '-f', '-'], { stdin: manifest(policy) })
  }
  await admit('51.10.0.98/32')
  for (const at of [atRendezvous, atMember]) await untilEqual(at, () => get(at, 'http://any:2222/'), '')
  await admit(`${ofClient}/32`)
  for (const at of [atRendezvous, atMember])
    await until(at, async () => (await get(at, 'http://any:2222/')).startsWith('shop'))
  await shop.kubectl(['delete', 'networkpolicy', 'web'])
})

test("an annotated Ingress is reached with the client's address, TLS ends in the shop, and no other host is reached by it", async () => {
  await shop.kubectl(['annotate', 'ingress', 'shop', 'skein.local/publish=true'])
  await listed(`shop.example.com at ${atRendezvous} and ${atMember}`)
  // The pod sees which node's proxy asks.
  const byMember = await get(atMember, 'https://office.example.com/')
  const byShop = await get(atRendezvous, 'https://shop.example.com/')
  expect([byMember, byShop]).toEqual([expect.stringMatching(answer), expect.stringMatching(answer)])
  expect(byShop).not.toBe(byMember)
  for (const at of [atRendezvous, atMember]) {
    for (const scheme of ['https', 'http']) await untilEqual(at, () => get(at, `${scheme}://shop.example.com/`), byShop)
    const quiet = ['-o', '/dev/null', '-w']
    expect(await get(at, 'https://shop.example.com/', '-H', 'Host: office.example.com', ...quiet, '%{http_code}')).toBe(
      '421',
    )
    const [bytes, seconds] = (
      await get(at, 'https://shop.example.com/large', ...quiet, '%{size_download} %{time_total}')
    ).split(' ')
    expect(bytes).toBe('20000000')
    console.log(`through ${at}: ${(20 / Number(seconds)).toFixed(1)} MB/s`)
  }
  expect(await get(atRendezvous, 'https://office.example.com/')).toBe('')
})

test('a new LoadBalancer service does not take port 80 from the Ingresses', async () => {
  await shop.kubectl(['apply', '-f', '-'], { stdin: manifest(tellingService('late', 'web', { type: 'LoadBalancer' })) })
  await until('it is told', async () => (await shop.kubectl(['describe', 'service', 'late'])).includes('PortInUse'))
})

test("with a pool in the shop, that service and the Ingresses have an address each for the shop's own clients", async () => {
  await shop.ask('pool', 'add', 'shop', '192.168.2.240/30')
  for (const object of ['service/late', 'ingress/office'])
    await until(object, async () => {
      const address = await shop.kubectl(['get', object, '-o', 'jsonpath={.status.loadBalancer.ingress[0].ip}'])
      const curl = ['curl', '-sm5', '--noproxy', '*', '-H', 'Host: office.example.com', `http://${address}/`]
      return address.startsWith('192.168.2.24') && (await router.run(curl)).stdout.startsWith('shop')
    })
})

test('what is taken back is gone', async () => {
  await publish('remove', 'service/web')
  for (const at of [atRendezvous, atMember]) await untilEqual(at, () => get(at, 'http://any:2222/'), '')
  await until(
    'nothing is left on it',
    async () => !/publish/i.test(await shop.kubectl(['get', 'service', 'web', '-o', 'yaml'])),
  )
})

test("the shop is back after its router has got another address, also without the cluster's majority", async () => {
  await member.end('SIGKILL')
  await (await lab.segment()).restartRouter(router, 22)
  const startMs = performance.now()
  await until('it is back', async () => answer.test(await get(atRendezvous, 'https://shop.example.com/', '-m2')))
  console.log(`back after ${Math.round(performance.now() - startMs)} ms`)
})
