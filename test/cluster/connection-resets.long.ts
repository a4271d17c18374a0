/** Open connections to a protected database, in a shop that is cut off. Head office is the only voter. */
import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import type { Server } from '../lab/server.ts'
import { clientCommand, countLines, echoPodSpec, endTimesMs } from '../lab/sites/open-connections.ts'
import { isServing, Shop, smallShop } from '../lab/sites/shop.ts'

let shop: Shop
afterAll(() => shop?.close(), 120_000)

test('a failover without quorum resets the clients of the fenced server, and its return resets no others', async () => {
  shop = await Shop.open('fenced-resets', { ...smallShop, images: ['python'] })
  await shop.start()
  const { office, cluster } = shop
  await office.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
  const [metadata, labels] = [{ name: 'db' }, { app: 'db' }]
  const template = { metadata: { labels }, spec: echoPodSpec() }
  await shop.create(
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: { selector: { matchLabels: labels }, template } },
  )
  const hostOfDatabase = async (asked: Server) => (await shop.pods(asked)).find(isServing)?.spec?.nodeName
  await shop.until('the database runs', async () => (await hostOfDatabase(office)) !== undefined)
  await shop.useRouter()
  const first = await hostOfDatabase(office)
  const victim = shop.servers.find(({ name }) => name === first)!
  const survivor = shop.servers.find((server) => server !== victim)!
  const address = await shop.kubectl(office, 'get', 'service/db', '-o', 'jsonpath={.spec.clusterIP}')
  const logged = async (line: 'open' | 'closed') => countLines(await shop.kubectl(survivor, 'logs', 'db-0'), line)
  const [inShop, inOffice] = [survivor, office].map(({ host }) => host.output(clientCommand(address)))
  await shop.until('the clients are connected', async () => (await logged('open')) === 4)

  await shop.cutLine()
  for (const server of shop.servers) await shop.untilState(server, 'branch')
  const unpluggedMs = Date.now()
  await cluster.unplug(victim)
  const timesMs = endTimesMs(await inShop!).map((atMs) => atMs - unpluggedMs)
  console.log(`the shop's connections ended ${timesMs} ms after the cable was pulled`)
  expect(Math.min(...timesMs)).toBePositive()
  await shop.until('the database has moved', async () => (await hostOfDatabase(survivor)) === survivor.name)
  const later = Bun.spawn(survivor.host.command(clientCommand(address)), { stdout: 'ignore' })
  try {
    await shop.until('the client is connected again', async () => (await logged('open')) === 2)
    await cluster.plugIn(victim)
    const restoredMs = Date.now()
    await shop.restoreLine()
    const officeTimesMs = endTimesMs(await inOffice!).map((atMs) => atMs - restoredMs)
    console.log(`head office's connections ended ${officeTimesMs} ms after the line had returned`)
    expect(Math.min(...officeTimesMs)).toBePositive()
    for (const server of shop.servers) await shop.untilState(server, 'connected')
    await shop.until('no Node lists given-up pods', async () => {
      return !(await office.kubectl(['get', 'nodes', '-o', 'json'])).includes('"skein.local/given-up-pods"')
    })
    expect(await logged('closed')).toBe(0)
  } finally {
    later.kill()
  }
}, 600_000)
