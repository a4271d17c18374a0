/** A laptop behind a random NAT, and three servers: limits, failures and revocation. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { limits } from '../../agent/feature/network/connect/server/usage.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import type { Host } from '../lab/host.ts'
import { type Client, Laptop } from '../lab/laptop.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'

setDefaultTimeout(300_000)

const name = 'web.default.svc.cluster.local'
let cluster: ClusterOfThree
let s3: Server
let laptop: Laptop
let router: Host
let client: Client

const kubectl = (line: string) => s3.kubectl(line.split(' '))
const shell = async (script: string) => (await laptop.run(['env', 'no_proxy=*', 'bash', '-c', script])).stdout.trim()
const served = () => untilEqual('the Service', () => laptop.status(`http://${name}`), 200)
const session = () => client.events.findLast(({ event }) => event === 'connected')!

async function download(): Promise<void> {
  const file = join(laptop.directory, 'large')
  await shell(`curl -s -o ${file} ${name}/large`)
  expect(await shell(`md5sum <${file}`)).toBe(await shell(`curl -s ${name}`))
}

beforeAll(async () => {
  cluster = await ClusterOfThree.open('connect', { images: ['busybox'] })
  s3 = cluster.servers[2]!
  const site = await (await cluster.lab.segment()).site('laptop', 7, 'random')
  router = site.router
  laptop = await Laptop.open(site.host, join(s3.directory, 'laptop'), '192.168.7.1')
  const script = 'cd /tmp; head -c 20000000 /dev/urandom >large; md5sum <large >index.html; httpd; nc -ll -p 7 -e cat'
  await s3.kubectl([
    'run',
    'web',
    '-l',
    'app=web',
    '--image=skein.local/busybox:1',
    '--overrides={"spec":{"nodeName":"s3"}}',
    '--',
    'sh',
    '-c',
    script,
  ])
  await kubectl('create service clusterip web --tcp=80,7')
  await kubectl('create role web --verb=create --resource=services/proxy --resource-name=web')
  await kubectl('create rolebinding web --role=web --group=staff')
  await kubectl('wait --for=condition=Ready pod/web --timeout=120s')
  const profile = join(laptop.directory, 'alice')
  await s3.ask('connect', 'add', 'alice', '--out', profile, '--group', 'staff')
  client = await laptop.connect(profile)
  await served()
})

afterAll(async () => {
  await laptop?.close()
  await cluster?.close()
})

test('data arrives whole in both directions, and after a half-close', async () => {
  await download()
  const echo = `${process.execPath} -e 'process.stdin.pipe(net.connect(7, "${name}")).pipe(process.stdout)'`
  expect(await shell(`${echo} <${laptop.directory}/large | md5sum`)).toBe(await shell(`curl -s ${name}`))
  expect(await shell(`for i in $(seq 20); do echo x | ${echo}; done | wc -l`)).toBe('20')
  expect(await shell(`for i in $(seq 200); do curl -s -o /dev/null -w '%{http_code}\n' ${name}; done | sort -u`)).toBe(
    '200',
  )
})

test("other names go to the laptop's own name server, also from the same port", async () => {
  const dig = (host: string) => shell(`dig -b 0.0.0.0#5300 +short +tries=1 ${host} 2>&1`)
  for (let round = 0; round < 2; round++) {
    expect(await dig('printer.example')).toContain('192.168.7.1#53: connection refused')
    expect(await dig(name)).toStartWith('10.43.')
  }
})

test('a new ServiceCIDR is routed, and open connections continue', async () => {
  const echo = await laptop.openEcho(name)
  const range = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'ServiceCIDR',
    metadata: { name: 'more' },
    spec: { cidrs: ['10.50.0.0/24'] },
  }
  await s3.kubectl(['create', '-f', '-'], { stdin: JSON.stringify(range) })
  await until('the route', async () => (await laptop.networkState()).includes('10.50.0.0/24 dev skc-'))
  await served()
  expect(echo.exitCode).toBeNull()
  echo.kill()
  await echo.exited
})

test('an IPv6 Service is reached once the cluster is dual stack, although the laptop has only IPv4', async () => {
  await s3.ask('ipv6', 'enable')
  await kubectl('run six --image=skein.local/busybox:1 -- httpd -f -h /bin')
  await kubectl('expose pod six --port=80 --overrides={"spec":{"ipFamilies":["IPv6"]}}')
  await kubectl('create rolebinding edit --clusterrole=edit --user=alice')
  await untilEqual('the Service', () => laptop.status('http://six.default.svc.cluster.local/sh'), 200)
  expect(await shell('getent hosts six.default.svc.cluster.local')).toStartWith('fd')
})

test('a NetworkPolicy does not apply, as with kubectl port-forward', async () => {
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'deny' },
    spec: { podSelector: {} },
  }
  await s3.kubectl(['create', '-f', '-'], { stdin: JSON.stringify(policy) })
  const curl = ['curl', '--noproxy', '*', '-m', '2', await kubectl('get pod web -o jsonpath={.status.podIP}')]
  await until('the pod is isolated', async () => (await cluster.servers[0]!.host.run(curl)).exitCode !== 0)
  await served()
})

test('a connection over the limit is refused, with a warning', async () => {
  const script = `n=0; for i in $(seq 140); do exec {f}<>/dev/tcp/${name}/7 && (echo x >&$f) && read -u $f && n=$((n+1)); done; echo $n`
  expect(await shell(script)).toBe(`${limits.connections.user}`)
  const node = cluster.servers.find((one) => one.name === session().node)!
  await until('the warning', async () => JSON.stringify(await node.status()).includes('connect-limit-reached'))
  await until('all are released', async () => /\b0$/m.test(await s3.ask('connect', 'list')))
})

test('an idle session stays open', async () => {
  const events = client.events.length
  await Bun.sleep(40_000)
  expect(client.events).toHaveLength(events)
})

test('it reconnects after sleeping and waking up in another network', async () => {
  const segment = await cluster.lab.segment()
  client.child.kill('SIGSTOP')
  await until('the session has expired', async () => /-$/m.test(await s3.ask('connect', 'list')))
  await segment.readdress(laptop.host, 7, 9)
  await segment.restartRouter(router, 17)
  client.child.kill('SIGCONT')
  await served()
})

test('it moves to a node behind NAT when its node dies', async () => {
  const node = cluster.servers.find((one) => one.name === session().node)!
  expect(node).not.toBe(s3)
  await node.end('SIGKILL')
  await served()
  await download()
  await node.up()
})

test('it uses a WebSocket where UDP is blocked', async () => {
  await (await cluster.lab.segment()).blockUdp(router)
  await served()
  expect(session().path).toBe('websocket')
  await download()
})

test('a revocation on another node ends the open connection', async () => {
  const echo = await laptop.openEcho(name)
  await s3.ask('user', 'revoke', 'alice')
  expect([await echo.exited, await client.child.exited]).toEqual([1, 1])
})
