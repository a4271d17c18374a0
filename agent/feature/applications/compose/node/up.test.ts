import { afterEach, beforeEach, expect, test } from 'bun:test'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import {
  deployments,
  ingresses,
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  rolebindings,
  secrets,
  serviceaccounts,
  services,
} from '../../../../../api/schema/generated/resources.ts'
import { volumeFor } from '../../../../worker/volume/local-path/provisioner.ts'
import { converted, web } from '../test/project.ts'
import { down } from './down.ts'
import { routeFacts } from './routes.ts'
import { StoredProject } from './stored-project.ts'
import { up } from './up.ts'

// No pods run here, so services have no replicas. test/cluster/compose.test.ts covers the rest.

let api: MemoryApi
beforeEach(async () => {
  api = await openMemoryApi()
  await api.client.resource(serviceaccounts, 'default').create({ metadata: { name: 'default' } })
})
afterEach(() => closeMemoryApi(api))

const { signal } = new AbortController()

async function run(
  keys: string,
  rest = '',
  {
    node = 'node-1',
    directory = '/srv/shop',
    timeoutMs = 60_000,
    isNamed = false,
    routes = undefined as boolean | undefined,
  } = {},
) {
  const ingress = (await routeFacts(new StoredProject(api.client, 'default', 0, signal), '10.44.0.0/16'))!
  ingress.isEnabled = routes ?? ingress.isEnabled
  const file = web(`scale: 0, ${keys}`, `${rest}\nname: default`)
  const plan = { ...converted(file, {}, {}, ingress).plan, directory }
  const request = { plan, timeoutMs, isNamed, removesOrphans: false, recreates: false, waitsForHealth: false }
  const local = {
    name: node,
    inspectImage: async () => ({ volumes: [], ports: [9000, 8080] }),
    warnings: async () => [],
  }
  const steps = await Array.fromAsync(up(api.client, local, request, signal))
  return steps.map(({ subject, message }) => `${subject}: ${message}`).join('\n')
}

test('the API accepts every kind of setting', async () => {
  const keys = `ports: ["80:80", "81:80"], volumes: ["d:/d", "./a:/a:ro,rslave"], tmpfs: "/t:size=1m", shm_size: 1g, secrets: [s], configs: [c],
    environment: ["A:B=1"], extra_hosts: ["host.docker.internal:host-gateway"], init: true, hostname: a.b, networks: [n], labels: [a.b=c],
    healthcheck: { test: ok, start_period: 1m }, mem_limit: 1g, security_opt: ["no-new-privileges:true"], dns_search: a.example`
  const rest =
    'volumes: { d: }\nsecrets: { s: { file: compose.yaml } }\nconfigs: { c: { content: x } }\nnetworks: { n: { internal: true } }'
  expect(await run(keys, rest)).toBe('volume d: created\nweb: created')
  expect(await run(keys, rest)).toBe('web: up to date')
})

test('a changed value recreates its service and the dependents that ask for it', async () => {
  const others =
    '  a: { image: a, scale: 0, depends_on: { web: { restart: true } } }\n  b: { image: b, scale: 0, depends_on: [web] }'
  await run('environment: [A=1]', others)
  expect(await run('environment: [A=2]', others)).toBe('web: recreated\na: recreated\nb: up to date')
  expect(await run('')).toContain('a: no longer in the file')
  expect((await api.client.resource(secrets).list()).items).toEqual([])
})

test('an invalid service leaves the others unchanged', async () => {
  await run('')
  await expect(run('tty: true', '  z: { image: z, mem_limit: 1m, mem_reservation: 1g }')).rejects.toThrow('memory')
  expect(await run('')).toBe('web: up to date')
})

test('a service is not created before its dependency runs', async () => {
  await expect(run('depends_on: [db]', '  db: { image: db }', { timeoutMs: 0 })).rejects.toThrow(
    'web depends on db: timed out',
  )
  expect((await api.client.resource(deployments).list()).items).toEqual([])
})

test("leaves other projects and the user's objects alone", async () => {
  await api.client.resource(secrets, 'default').create({ metadata: { name: 'web-env' } })
  await expect(run('environment: [A=1]')).rejects.toThrow('not created by skein up')
  await expect(run('secrets: [s]', 'secrets: { s: { external: true } }')).rejects.toThrow('external Secret s')
  await run('')
  await api.client.resource(nodes).create({ metadata: { name: 'node-1' } })
  await expect(run('', '', { node: 'node-2' })).rejects.toThrow('belongs to the node node-1')
  await expect(run('', '', { directory: '/other' })).rejects.toThrow('started from /srv/shop')
  const request = { namespace: 'default', directory: '/other', removesVolumes: true, timeoutMs: 0 }
  await expect(down(api.client, 'node-1', request, signal).next()).rejects.toThrow('started from /srv/shop')
})

test('down refuses the project of another node, unless that node was removed', async () => {
  await run('')
  await api.client.resource(deployments, 'default').delete('web')
  const request = { namespace: 'default', removesVolumes: true, timeoutMs: 60_000 }
  const remove = () => Array.fromAsync(down(api.client, 'node-2', request, signal))
  await api.client.resource(nodes).create({ metadata: { name: 'node-1' } })
  await expect(remove()).rejects.toThrow('belongs to the node node-1')
  await api.client.resource(nodes).delete('node-1')
  await remove()
  expect(await remove()).toMatchObject([{ message: expect.stringContaining('no such project') }])
})

test('the node that has the restored volumes takes over the project of a removed node', async () => {
  const runOn = (node: string) => run('volumes: ["d:/d"]', 'volumes: { d: }', { node })
  await runOn('node-1')
  const claim = await api.client.resource(persistentvolumeclaims, 'default').get('d')
  const volumes = api.client.resource(persistentvolumes)
  const { metadata } = await volumes.create(volumeFor(claim, 'node-1', '/d', 'Delete'))
  for (const name of ['node-2', 'node-3']) await api.client.resource(nodes).create({ metadata: { name } })
  await expect(runOn('node-2')).rejects.toThrow('skein volumes restore default/d')
  await volumes.patch(metadata!.name!, { metadata: { finalizers: null } }, { type: 'merge' })
  await volumes.delete(metadata!.name!)
  await volumes.create(volumeFor(claim, 'node-2', '/d', 'Delete'))
  await expect(runOn('node-3')).rejects.toThrow('is on the node node-2')
  expect(await runOn('node-2')).toContain('taken over from the removed node node-1')
  expect(await runOn('node-2')).toBe('web: up to date')
  await expect(runOn('node-3')).rejects.toThrow('belongs to the node node-2')
})

test('down --volumes keeps a volume that has become external', async () => {
  await run('volumes: ["a:/a", "b:/b"]', 'volumes: { a: , b: }')
  await run('volumes: ["a:/a", "b:/b"]', 'volumes: { a: { external: true }, b: }')
  // No garbage collector runs here to finish a foreground deletion.
  await api.client.resource(deployments, 'default').delete('web')
  const request = { namespace: 'default', directory: '/srv/shop', removesVolumes: true, timeoutMs: 60_000 }
  await Array.fromAsync(down(api.client, 'node-1', request, signal))
  const { items } = await api.client.resource(persistentvolumeclaims).list()
  expect(items.filter(({ metadata }) => !metadata!.deletionTimestamp)).toMatchObject([{ metadata: { name: 'a' } }])
})

test("a tenant's namespace is used only after a confirmation", async () => {
  const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'edit' }
  await api.client.resource(rolebindings, 'default').create({ metadata: { name: 'team' }, roleRef })
  await expect(run('environment: [A=1]')).rejects.toThrow('RoleBinding team')
  expect((await api.client.resource(secrets).list()).items).toEqual([])
  await run('', '', { isNamed: true })
  expect(await run('')).toBe('web: up to date')
})

const routed =
  'labels: [traefik.enable=true, "traefik.http.routers.web.rule=Host(`a.test`)", traefik.http.routers.web.tls=true]'
const ingressNames = async () =>
  (await api.client.resource(ingresses).list()).items.map(({ metadata }) => metadata!.name)

test("a route uses the image's lowest port, and goes with its label", async () => {
  expect(await run(routed)).toContain('https://a.test/')
  const { items } = await api.client.resource(services, 'default').list()
  expect(items.find(({ metadata }) => metadata!.name!.startsWith('web--'))!.spec!.ports).toMatchObject([
    { targetPort: 8080 },
  ])
  expect(await run('')).toBe('route web.https.a.test: removed\nweb: up to date')
  expect(await ingressNames()).toEqual([])
})

test("an earlier release's project gets routes only on request, and the choice is kept", async () => {
  const metadata = { annotations: { 'skein.local/compose-origin': 'node-1:/srv/shop' } }
  await api.client.resource(namespaces).patch('default', { metadata }, { type: 'merge' })
  const counts = []
  for (const routes of [undefined, undefined, true, undefined, false, undefined]) {
    await run(routed, '', { routes })
    counts.push((await ingressNames()).length)
  }
  expect(counts).toEqual([0, 0, 1, 1, 0, 0])
})

test("labels do not outrank the user's own Ingress", async () => {
  await api.client
    .resource(ingresses, 'default')
    .create({ metadata: { name: 'own' }, spec: { rules: [{ host: 'a.test' }] } })
  await expect(run(routed)).rejects.toThrow('default/own also serves a.test')
})

test('the node reports what the stored project exposes, in the words of the plan', async () => {
  await run(
    'cap_add: [NET_ADMIN], pid: host, expose: [80], labels: ["traefik.enable=true", "traefik.http.routers.w.rule=Host(`a.example.com`)"]',
  )
  expect(await new StoredProject(api.client, 'default', 0, signal).exposures()).toEqual([
    "give web access to the server's processes",
    'give web the capability NET_ADMIN',
    'publish http://a.example.com/ on every node, without any middleware',
    'publish https://a.example.com/ on every node, without any middleware',
  ])
})
