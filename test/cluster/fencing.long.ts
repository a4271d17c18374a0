import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { GuardFiles } from '../../agent/feature/sites/fencing/index.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { runtimeProcesses } from '../../agent/worker/runtime/runtime-processes.ts'
import type { Server } from '../lab/server.ts'
import { Shop } from '../lab/sites/shop.ts'

let shop: Shop
afterAll(() => shop?.close(), 120_000)

/** Each run of its container appends lines with its own ID to a file that all servers share. */
function database(path: string) {
  const labels = { app: 'db' }
  const script = 'read id </proc/sys/kernel/random/uuid; while echo $id >>/shared/journal; do sleep 0.2; done'
  const container = {
    name: 'main',
    image: 'skein.local/busybox:1',
    command: ['sh', '-c', `httpd -h /etc; ${script}`],
    livenessProbe: { httpGet: { port: 80, path: '/hosts' }, initialDelaySeconds: 5, periodSeconds: 1 },
    volumeMounts: [{ name: 'shared', mountPath: '/shared' }],
  }
  const volumes = [{ name: 'shared', hostPath: { path, type: 'DirectoryOrCreate' } }]
  const template = {
    metadata: { labels },
    spec: { containers: [container], volumes, terminationGracePeriodSeconds: 1 },
  }
  const spec = { selector: { matchLabels: labels }, template }
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec }
}

const reportOf = ({ dataDirectory }: Server) => GuardFiles.of(dataDirectoryAt(dataDirectory)).report
const untilStatus = (server: Server, text: string) =>
  shop.until(`${server.name} shows ${text}`, async () => JSON.stringify(await server.status()).includes(text))
function signalShims({ dataDirectory }: Server, signal: NodeJS.Signals): void {
  for (const [pid, [path]] of runtimeProcesses('containerd-shim-runc-v2'))
    if (path!.startsWith(`${dataDirectory}/`)) process.kill(pid, signal)
}
async function untilPaired() {
  for (const server of shop.servers) await untilStatus(server, '"arbiter":"router"')
}

test('a StatefulSet pod survives its agent and a short isolation, is fenced before its successor, and waits after a boot', async () => {
  shop = await Shop.open('fencing')
  const folder = join(shop.office.directory, 'shared')
  const lines = () => readFileSync(join(folder, 'journal'), 'utf8').trim().split('\n')
  const runs = () => lines().filter((id, index, all) => id !== all[index - 1]).length
  const untilWrites = (count: number, before = lines().length) =>
    shop.until(`${count} further writes`, async () => lines().length >= before + count)
  try {
    await shop.start()
    await shop.office.kubectl(['patch', 'site', 'shop', '--type=merge', '-p', '{"spec":{"tieBreaker":"router"}}'])
    await shop.office.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
    await untilPaired()
    await shop.create(database(folder))
    await shop.until('the pod writes', async () => runs() === 1)
    const first = shop.servers.find((server) => reportOf(server)?.guarded.length)!
    const second = shop.servers.find((server) => server !== first)!

    await shop.until('the lease comes from grants', async () => reportOf(first)!.fenceWaitMs !== undefined)
    await first.end('SIGTERM')
    await untilWrites(100)
    await first.up()
    await untilPaired()

    // A fence needs no shim.
    signalShims(first, 'SIGSTOP')
    await shop.cluster.unplug(first)
    await untilStatus(first, 'pods-fenced').finally(() => signalShims(first, 'SIGCONT'))
    await shop.cluster.plugIn(first)
    await untilWrites(25)
    await untilPaired()
    expect(runs()).toBe(1)

    process.kill(first.pid!, 'SIGSTOP')
    await shop.cluster.unplug(first)
    await shop.until('the successor writes', async () => runs() > 1).finally(() => process.kill(first.pid!, 'SIGCONT'))
    await shop.cluster.plugIn(first)
    await shop.until('the replaced pod is gone', async () => reportOf(first)!.guarded.length === 0)
    await untilPaired()
    expect(runs()).toBe(2)

    await shop.cutLine()
    await Promise.all(shop.servers.map((server) => shop.powerOff(server)))
    await shop.cluster.plugIn(second)
    await second.start()
    await untilStatus(second, 'so they do not start: retail/db-0')
    expect(runs()).toBe(2)
    await shop.cluster.plugIn(first)
    await first.start()
    await shop.until('the pod runs again', async () => runs() === 3)
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)
