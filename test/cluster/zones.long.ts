/** Six servers on one network, in three zones. */
import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import type { ClusterHealth } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { zoneLabel } from '../../api/object/site.ts'
import { postgresChart } from '../fixtures/postgres-chart.ts'
import type { Server } from '../lab/server.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { Shop } from '../lab/sites/shop.ts'
import { databaseTemplate, tillImages } from '../lab/sites/till.ts'

let shop: Shop
let till: LanTill
afterAll(() => till?.close(), 300_000)

/** The first three servers, which become the voters, are in two zones. */
const zoneOf = (name: string): string => `rack-${'aabbcc'[Number(name.slice(1)) - 1]}`
const zonesOf = (names: string[]): string => names.map(zoneOf).sort().join()
const until = (what: string, holds: () => Promise<boolean>, timeoutMs = 600_000) =>
  shop.until(what, holds, timeoutMs).then(() => console.log(new Date().toISOString(), what))

async function zoneRisks(server: Server): Promise<string[]> {
  const { stdout } = await server.skein(['health', '-o', 'json', '--data-dir', server.dataDirectory])
  return (JSON.parse(stdout) as ClusterHealth).risks!.flatMap(({ code, subject }) =>
    code === 'zone-loss' ? subject : [],
  )
}

/** Returns the primary and its standby, once the mirror is current in another zone. */
async function untilMirrored(server: Server, what: string, timeoutMs?: number): Promise<string[]> {
  let holders: string[] = []
  const isMirrored = async (): Promise<boolean> => {
    await Bun.sleep(3000)
    const { primary, copies } = await till.volume(server)
    const mirror = copies.find(({ role, state }) => role === 'mirror' && state === 'current')
    holders = [primary!, mirror!.node]
    return zoneOf(primary!) !== zoneOf(mirror!.node)
  }
  await until(what, isMirrored, timeoutMs)
  return holders
}

test('a zone loses power: writes resume, the database loses nothing, and gets a second replica again', async () => {
  shop = await Shop.open('zones', { nodes: 6, perSite: 6, siteNames: [], images: tillImages })
  till = new LanTill(shop)
  const { cluster, office: first, servers } = shop
  try {
    await cluster.start()
    for (const server of servers) await server.writeKubeconfig()
    await until('all namespaces are protected', () => first.ask('protect', '--all', '--yes').then(Boolean))
    for (const { name } of servers)
      await first.kubectl(['label', '--overwrite', 'node', name, `${zoneLabel}=${zoneOf(name)}`])
    await until('the voters of the cluster and of the site are in three zones', async () => {
      const { quorum, siteLog } = (await first.status())!
      return [quorum!.voters, siteLog!.voters].every((voters) => zonesOf(voters) === 'rack-a,rack-b,rack-c')
    })

    const chart = join(first.directory, 'postgresql.tgz')
    await Bun.write(chart, postgresChart(databaseTemplate()))
    const flags = ['--namespace', 'retail', '--create-namespace', '--kubeconfig', first.kubeconfig]
    expect(await first.skein(['helm', 'install', 'db', chart, ...flags])).toMatchObject({ exitCode: 0 })
    await until('the database accepts commits', () => till.sell(first))
    for (let order = 0; order < 100; order++) await till.sell(first)
    const [primary] = await untilMirrored(first, 'the mirror is in another zone')
    expect(await zoneRisks(first)).toEqual([])

    const lost = servers.filter(({ name }) => zoneOf(name) === zoneOf(primary!))
    const survivor = servers.find((server) => !lost.includes(server))!
    {
      await using _customers = till.keepSelling()
      await till.untilSold(30)
      await Promise.all(lost.map((server) => shop.powerOff(server)))
      console.log(new Date().toISOString(), `${zoneOf(primary!)} has lost power`)
    }
    await until('API writes resume', () => survivor.kubectl(['create', 'namespace', 'later']).then(Boolean))
    await until('the database accepts commits again', () => till.sell(survivor))
    expect(await till.takeLost(survivor)).toEqual([])

    const holders = await untilMirrored(survivor, 'the volume has a second replica again', 900_000)
    expect(holders.map(zoneOf)).not.toContain(zoneOf(primary!))
    await until('health names the zone that now has two voters', async () =>
      (await zoneRisks(survivor)).some(
        (subject) => subject.endsWith('/quorum') && !subject.startsWith(zoneOf(primary!)),
      ),
    )
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 2_400_000)
