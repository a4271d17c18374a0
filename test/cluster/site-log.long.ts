import '../lab/needs-root.ts'
import { afterAll, test } from 'bun:test'
import type { Server } from '../lab/server.ts'
import { Shop } from '../lab/sites/shop.ts'

let shop: Shop
afterAll(() => shop?.close(), 120_000)

const votes = (server: Server, voters: Server[], arbiter = '') =>
  shop.until(`${server.name} has ${voters.length} voters ${arbiter}`, async () => {
    const log = (await server.status())!.siteLog!
    const names = voters.map(({ name }) => name).sort()
    return Boolean(log.leader) && log.voters.join() === names.join() && (log.arbiter ?? '').startsWith(arbiter)
  })

test('a site log continues through the cluster, the router and a takeover', async () => {
  shop = await Shop.open('site-log')
  try {
    await shop.start()
    const [a, b] = shop.servers as [Server, Server]
    await shop.office.kubectl(['label', 'namespace', 'retail', 'skein.local/site=shop'])
    await votes(b, [a, b], 'cluster')
    await shop.powerOff(a)
    await votes(b, [b])
    await shop.powerOn(a)
    await shop.office.kubectl(['patch', 'site', 'shop', '--type=merge', '-p', '{"spec":{"tieBreaker":"router"}}'])
    await votes(a, [a, b], 'router')
    await shop.cutLine()
    await shop.untilState(a, 'branch')
    await shop.powerOff(b)
    await votes(a, [a])
    await shop.powerOff(a)
    await shop.cluster.plugIn(b)
    await b.start()
    await shop.until('the stale server refuses', async () =>
      JSON.stringify(await b.status()).includes('site-log-no-quorum'),
    )
    await b.ask('site', 'takeover', '--yes')
    await votes(b, [b])
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)
