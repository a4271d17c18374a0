/** Servers that were removed or replaced while they were off, and are switched on again. */
import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { output } from '../lab/command.ts'
import { messageOf } from '../lab/failure.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { until } from '../lab/until.ts'
import { OutsideHost } from '../outside/outside-host.ts'

const limitMs = 600_000
/** A member that is alone sends its first alert well within this time. */
const alertMs = 45_000
const webhook = `Bun.serve({ hostname: process.env.HOST, port: 8080, async fetch(request) {
  require('node:fs').appendFileSync(process.env.FILE, (await request.text()) + '\\n')
  return new Response()
} })`

let cluster: SiteCluster
let outside: OutsideHost
/** In the shop. `spare` replaces `replaced`, and `till` is an edge node. */
let [replaced, spare, till]: Server[] = []
/** Each behind a router of its own. */
let [office, removed]: Server[] = []
let address: string
let disk: string

const application = (node: string): string => `---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {storageClassName: local-path, accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, spec: {nodeSelector: {kubernetes.io/hostname: ${node}},
  terminationGracePeriodSeconds: 1, volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],
  containers: [{name: web, image: "skein.local/busybox:1", volumeMounts: [{name: data, mountPath: /data}],
    command: [sh, -c, "date >>/data/index.html; sync; exec httpd -f -h /data"]}]}}
`

const router = () => cluster.siteOf(replaced!).uplink
const alerts = (): string => readFileSync(outside.path('arrived'), 'utf8')
const health = async (server: Server) => (await server.skein(['health', '--data-dir', server.dataDirectory])).stdout
const volumeFiles = ({ dataDirectory }: Server) =>
  output(['find', `${dataDirectory}/worker/storage`, '-type', 'f', '-exec', 'sha256sum', '{}', '+'])

async function isAddressHeld(): Promise<boolean> {
  await router().output(['ip', 'neighbour', 'flush', 'to', address])
  await router().run(['curl', '--noproxy', '*', '-s', '-m', '2', `http://${address}/`])
  return (await router().output(['ip', 'neighbour', 'show', 'to', address])).includes('lladdr')
}

function untilStandstill(server: Server): Promise<void> {
  return until(`${server.name} runs no pods`, async () => {
    const status = await server.status().catch(() => undefined)
    return status?.isRemoved === true && status.remarks![0]!.includes('It runs no pods')
  })
}

beforeAll(async () => {
  cluster = await SiteCluster.open('returning', { nodes: 4, perSite: 3 })
  ;[replaced, spare, till, office] = cluster.servers
  removed = (await cluster.lab.siteServer('far', 9, 'plain', { flags: office!.flags, images: [] })).server
  outside = await OutsideHost.open(cluster.lab, [])
  const env = { HOST: outside.address, FILE: outside.write('arrived', '') }
  await outside.serve(8080, [process.execPath, '--eval', webhook], env)
  await office!.up()
  await office!.ask('node', 'voters', '1')
  await office!.ask('notify', 'add', 'chat', '--after', '5s', '--webhook', `http://${outside.address}:8080/`)
  address = `192.168.${cluster.siteOf(replaced!).number}.240`
  await office!.ask('pool', 'add', 'shop', `${address}/32`)
  for (const server of [replaced!, removed]) await server.start(['--join', await office!.token()])
  await cluster.untilReady([replaced!, removed])
  await removed.powerOff()
  await office!.kubectl(['apply', '-f', '-'], { stdin: application(replaced!.name) })
  const request = ['curl', '--noproxy', '*', '-sf', '-m', '2', `http://${address}/`]
  await until('the address answers', async () => (await router().run(request)).exitCode === 0)
  await replaced!.powerOff()
  disk = await volumeFiles(replaced!)
  // The lab's servers share one file system, so the successor would run the pod in the old server's folder.
  await office!.kubectl(['delete', 'pod', 'web', '--force', '--grace-period=0'])
  await till!.start(['--join', await office!.token('--edge')])
  await office!.ask('node', 'remove', removed.name, '--force')
  await until('its link is lost', async () =>
    (await office!.status())!.links!.some(({ node, state }) => node === replaced!.name && state !== 'connected'),
  )
  await spare!.start(['--join', await office!.token(), '--name', replaced!.name, '--replace'])
  for (const server of [till!, spare!]) await server.ready()
}, limitMs)

afterAll(async () => {
  if (process.env.VERBOSE) for (const server of [replaced, removed]) console.log(await server?.logTail())
  await removed?.powerOff()
  await outside?.close()
  await cluster?.close()
}, limitMs)

test(
  'a removed server in another site learns it from the member that it dials',
  async () => {
    await removed!.start()
    await untilStandstill(removed!)
    await until('health names it', async () =>
      /former server far, which was removed .* is running/.test(await health(office!)),
    )
    await until('it refuses commands', async () =>
      /was removed/.test(`${await messageOf(removed!.ask('pool', 'list'))}`),
    )
  },
  limitMs,
)

test(
  'it can rejoin with its key, and the warning ends',
  async () => {
    await removed!.ask('node', 'rejoin', outside.write('token', await office!.token()))
    await cluster.untilReady([removed!])
    await until('health is silent about it', async () => !(await health(office!)).includes('former server far'))
    await removed!.powerOff()
  },
  limitMs,
)

test(
  'in a cut-off site, a replaced server learns it from an edge node that it never knew',
  async () => {
    const roster = `${till!.dataDirectory}/identity/roster.json`
    await until('the edge node has the notice', () => readFileSync(roster, 'utf8').includes('"replaced"'))
    await spare!.powerOff()
    await till!.powerOff()
    await router().output(['ip', 'link', 'set', 'wan', 'down'])
    await till!.start()
    await cluster.untilReady([till!])
    await replaced!.start()
    await untilStandstill(replaced!)
    await until('it serves health', async () => (await health(replaced!)) !== '')
    for (const command of ['status', 'health']) {
      const { stdout, exitCode } = await replaced!.skein([command, '--data-dir', replaced!.dataDirectory])
      expect(stdout).toMatch(/no longer a member, because .* was replaced at .*\[node-removed\]/)
      expect([exitCode, stdout.match(/takeover|recover/)]).toEqual([1, null])
    }
    expect((await till!.status())?.isRemoved).toBeUndefined()
  },
  limitMs,
)

test(
  "the cluster's health and an alert name it with its address",
  async () => {
    await router().output(['ip', 'link', 'set', 'wan', 'up'])
    await spare!.start(['--name', replaced!.name])
    const text = new RegExp(`former server ${replaced!.name}, which was replaced .* is running at 192\\.168\\.`)
    await until('health names it', async () => text.test(await health(office!)))
    await until('an alert names it', () => alerts().includes(`former server ${replaced!.name}`))
  },
  limitMs,
)

test(
  'restarted while it is alone, it takes no address, sends no alert, and leaves its volume unchanged',
  async () => {
    for (const server of cluster.servers) await server.powerOff()
    const before = alerts()
    await replaced!.start()
    await untilStandstill(replaced!)
    await Bun.sleep(alertMs)
    expect([await isAddressHeld(), alerts()]).toEqual([false, before])
    expect(disk).toContain('index.html')
    expect(await volumeFiles(replaced!)).toBe(disk)
  },
  limitMs,
)
