import { afterAll, beforeAll, expect, test } from 'bun:test'
import { existsSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { credentials } from '../fixtures/registry/registry.ts'
import type { Server } from '../lab/server.ts'
import { ImageScene, registryHost } from '../lab/sites/image-scene.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'

let cluster: SiteCluster
let scene: ImageScene
let server: Server

const config = `cluster-init: true
write-kubeconfig-mode: 0640
tls-san: api.shop.example
node-label: [floor=2]
node-taint: ["till:PreferNoSchedule"]
node-external-ip: 51.10.0.99
disable: [traefik, servicelb, local-storage, metrics-server]
disable-default-registry-endpoint: true
kubelet-arg: [max-pods=42, eviction-hard=]
`

const path = (name: string) => join(server.configDirectory, name)
const run = (image: string) => scene.run(server, image, { secret: '' })
const readNode = async () => JSON.parse(await server.kubectl(['get', 'node', server.name, '-o', 'json']))
const access = (caFile: string) => `configs:
  "${registryHost}":
    auth: ${JSON.stringify(credentials)}
    tls: { ca_file: ${caFile} }
`

beforeAll(async () => {
  cluster = await SiteCluster.open('k3s', { nodes: 1, publicMembers: 1, images: [] })
  scene = new ImageScene(cluster)
  server = cluster.servers[0]!
  await Bun.write(path('config.yaml'), `\uFEFF${config.replaceAll('\n', '\r\n')}`)
  await cluster.start()
  await scene.open()
  renameSync(join(server.dataDirectory, 'worker/certs.d', registryHost, 'ca.crt'), path('ca.crt'))
}, 300_000)

afterAll(async () => {
  await scene?.close()
  await cluster?.close()
}, 120_000)

test("k3s's config.yaml applies", async () => {
  const { metadata, spec, status } = await readNode()
  expect([metadata.labels.floor, status.allocatable.pods]).toEqual(['2', '42'])
  expect(spec.taints).toContainEqual({ key: 'till', effect: 'PreferNoSchedule' })
  expect(status.addresses).toContainEqual({ type: 'ExternalIP', address: '51.10.0.99' })
  await until('the kubeconfig is written', async () => existsSync(path('kubeconfig.yaml')))
  expect(statSync(path('kubeconfig.yaml')).mode & 0o777).toBe(0o640)
  const written = ['--kubeconfig', path('kubeconfig.yaml'), '--tls-server-name', 'api.shop.example']
  expect(await server.kubectl([...written, 'get', 'storageclasses', '-o', 'name'])).not.toContain('local-path')
  expect(await server.kubectl(['get', '--raw', '/apis'])).not.toContain('metrics.k8s.io')
}, 300_000)

test("the node's registries.yaml applies without a restart", async () => {
  const image = await scene.push('cache/app:1', 1)
  expect(await run(image)).toContain('unknown authority')
  const mirrors = `mirrors:
  vendor.test:
    endpoint: ["http://127.0.0.1:1", "${registryHost}"]
    rewrite: { "^team/(.*)": "cache/$1" }
`
  await Bun.write(path('registries.yaml'), mirrors + access(path('ca.crt')))
  expect(await run('vendor.test/team/app:1')).toStartWith('running')
  expect(readFileSync(join(server.dataDirectory, 'worker/image-sharing.json'), 'utf8')).toContain(
    'vendor.test/team/app',
  )
  expect(await run(await scene.push('direct:1', 1))).toStartWith('running')
}, 300_000)

test('a registry cannot redirect a pull to a private address, except while the node has a rewrite', async () => {
  const lan = '192.168.77.1'
  await server.host.output(['ip', 'route', 'add', lan, 'dev', 'wan'])
  const rule = `ip daddr ${lan} tcp dport 443 dnat to ${registryHost}`
  await server.host.output(['nft', `table ip lan { chain out { type nat hook output priority -110; ${rule}; }; }`])
  const script = `Bun.serve({ port: 5009, fetch: () => Response.redirect('https://${lan}/v2/', 307) }); console.log()`
  await using redirector = Bun.spawn(server.host.command([process.execPath, '-e', script]))
  await redirector.stdout.getReader().read()
  const mirrors = {
    'lan.test': { endpoint: [`https://${lan}`], rewrite: { '^team/(.*)': 'cache/$1' } },
  }
  const configs = { [lan]: { auth: credentials, tls: { insecure_skip_verify: true } } }
  await scene.push('cache/lan:1', 1)

  rmSync(path('registries.yaml'))
  expect(await run('localhost:5009/app:1')).toContain('destination policy')
  await Bun.write(path('registries.yaml'), JSON.stringify({ mirrors, configs }))
  expect(await run('lan.test/team/lan:1')).toStartWith('running')

  const starts = () => readFileSync(join(server.directory, 'agent.log'), 'utf8').split('containerd started').length
  const before = starts()
  await server.end('SIGTERM')
  await server.up()
  await scene.push('cache/lan:2', 1)
  expect(await run('lan.test/team/lan:2')).toStartWith('running')
  expect(starts()).toBe(before)

  // As after an upgrade from 0.5.0, containerd has never run with the rewrite.
  rmSync(path('registries.yaml'))
  expect(await run('localhost:5009/app:2')).toContain('destination policy')
  await server.end('SIGTERM')
  await Bun.write(path('registries.yaml'), JSON.stringify({ mirrors, configs }))
  await server.up()
  const afterBoot = starts()
  await scene.push('cache/lan:3', 1)
  expect(await run('lan.test/team/lan:3')).toStartWith('running')
  expect(starts()).toBe(afterBoot)
}, 300_000)

test("the cluster's Secret is validated, and applies", async () => {
  rmSync(path('registries.yaml'))
  const text = `mirrors: { "*": { endpoint: ["https://${registryHost}/v2/cache"] } }\n${access('ca.crt')}`
  const create = [
    '-n',
    'kube-system',
    'create',
    'secret',
    'generic',
    'skein-registries',
    `--from-literal=registries.yaml=${text}`,
  ]
  expect(await server.kubectl(create).catch(String)).toContain('registries.yaml:5: expected a path')
  await server.kubectl([...create, `--from-file=${path('ca.crt')}`])
  await scene.push('cache/other:1', 1)
  expect(await run('any.test/other:1')).toStartWith('running')
}, 300_000)

test('a restart applies a drop-in, and keeps the kubeconfig', async () => {
  const before = readFileSync(path('kubeconfig.yaml'), 'utf8')
  await Bun.write(path('config.yaml.d/more.yaml'), 'node-label+: room=b\nnode-taint: []\nwrite-kubeconfig-mode: 600\n')
  await server.end('SIGTERM')
  await server.up()
  await until('the label is added', async () => (await readNode()).metadata.labels.room === 'b')
  expect(JSON.stringify((await readNode()).spec)).not.toContain('till')
  await until('the mode changes', async () => (statSync(path('kubeconfig.yaml')).mode & 0o777) === 0o600)
  expect(readFileSync(path('kubeconfig.yaml'), 'utf8') === before).toBe(true)
}, 300_000)
