import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import { builtClient, Laptop } from '../lab/laptop.ts'
import { filesWithMarker } from '../lab/marker-search.ts'
import type { Server } from '../lab/server.ts'
import { playAutonomyScene } from '../lab/sites/autonomy-scene.ts'
import { isServing, Shop } from '../lab/sites/shop.ts'

const marker = 'marker-of-a-secret-value'
let shop: Shop
afterAll(() => shop?.close(), 120_000)

const profile = () => join(shop.office.directory, 'alice')

/** Returns kubectl's warnings about a write from a laptop in the server's network. */
async function writeFromLaptop({ host, directory }: Server): Promise<string> {
  const laptop = await Laptop.open(host, join(directory, 'laptop'), '127.0.0.1')
  try {
    const { events } = await laptop.connectWith([
      builtClient,
      'connect',
      'up',
      profile(),
      '--cache-dir',
      laptop.directory,
    ])
    const create = 'kubectl --context site -n retail create configmap from-laptop'.split(' ')
    return (await host.run(['env', `KUBECONFIG=${events.at(-1)!.kubeconfig}`, ...create])).stderr
  } finally {
    await laptop.close()
  }
}

async function useTheBranch(server: Server): Promise<void> {
  const stderrOf = async (...args: string[]) =>
    (await server.host.run(['kubectl', '--kubeconfig', server.kubeconfig, '-n', 'retail', ...args])).stderr
  const [onMain, accepted, refused, fromLaptop] = await Promise.all([
    stderrOf('create', 'configmap', 'on-main'),
    stderrOf('--context', 'site', 'create', 'configmap', 'on-branch'),
    stderrOf('--context', 'site', 'create', 'service', 'clusterip', 'till', '--tcp', '80'),
    writeFromLaptop(server),
  ])
  expect(onMain).toContain('--context site')
  expect(accepted).toContain('stored on 1 disk')
  expect(fromLaptop).toContain('stored on 1 disk')
  expect(refused).toContain('allocated for the whole cluster')
  await shop.kubectl(server, 'create', 'secret', 'generic', 'on-branch', `--from-literal=pin=${marker}`)
  expect(filesWithMarker(`${server.dataDirectory}/branch`, marker)).toEqual([])

  const till = (await shop.pods(server)).find((pod) => isServing(pod) && pod.metadata!.labels!.app === 'till')!
  const { name = '', resourceVersion } = till.metadata!
  const read = (...files: string[]) => shop.kubectl(server, 'exec', name, '--', 'cat', ...files)
  expect(await shop.kubectl(server, 'logs', name)).toBe('2\n')
  expect(await read('/settings/currency', '/settings/pin')).toBe('EUR1234')
  const token = await read('/var/run/secrets/kubernetes.io/serviceaccount/token')
  for (const context of [[], ['--context', 'site']])
    expect(await server.kubectl([...context, '--token', token, 'auth', 'whoami'])).toContain(
      'serviceaccount:retail:default',
    )
  expect(await stderrOf('get', '--raw', `/api/v1/pods?resourceVersion=${resourceVersion}`)).toContain('Expired')
  expect(await server.ask('status')).toContain('[site-on-branch shop]')
}

test("a cut-off shop replaces a dead server's pods, accepts changes, and merges them without a restart", async () => {
  shop = await Shop.open('autonomy')
  try {
    await shop.start()
    await shop.office.ask('connect', 'add', 'alice', '--out', profile())
    await shop.kubectl(shop.office, 'create', 'rolebinding', 'alice', '--clusterrole=edit', '--user=alice')
    console.log(await playAutonomyScene(shop, { whileCut: useTheBranch }))
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
  const server = shop.servers[1]!
  expect(await shop.kubectl(server, 'get', 'secret', 'on-branch', '-o', 'jsonpath={.data.pin}')).toBe(btoa(marker))
  expect(filesWithMarker(`${server.dataDirectory}/operations`, marker)).toEqual([])
  const audit = await Bun.$`cat ${shop.servers[1]!.dataDirectory}/audit/*.log`.text()
  expect(audit).toContain('on-branch')
}, 600_000)
