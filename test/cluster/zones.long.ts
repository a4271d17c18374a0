/** Six servers on one network, in three zones. They share this machine's kernel, so copies stand in for mirrors. */
import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { join } from 'node:path'
import type { ClusterHealth } from '../../agent/feature/operations/cluster-health/shared/health.ts'
import { zoneLabel } from '../../api/object/site.ts'
import type { ReplicatedVolume } from '../../api/object/volume-kind.ts'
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

/** The primary and its copy, once the copy has everything that was committed before this call. */
async function untilCopied(server: Server, what: string, timeoutMs?: number): Promise<string[]> {
  const sinceMs = Date.now()
  let holders: string[] = []
  const isCopied = async (): Promise<boolean> => {
    await Bun.sleep(3000)
    // An unchanged volume gets no new copy.
    await till.sell(server)
    const { primary, copies } = await till.volume(server)
    const copy = copies.find(({ role, takenAt = '' }) => role === 'copy' && Date.parse(takenAt) > sinceMs)
    holders = [primary!, copy!.node]
    return zoneOf(primary!) !== zoneOf(copy!.node)
  }
  await until(what, isCopied, timeoutMs)
  return holders
}

/** A copy lacks the last commits. Each acknowledged commit that is gone must be in the period that Skein reports as lost. */
async function expectLossReported(server: Server, copiedBeforeMs: number): Promise<void> {
  const acknowledged = till.sold.size
  const lostAtMs = await till.takeLost(server)
  const { items } = JSON.parse(await server.kubectl(['get', 'volumes', '-o', 'json'])) as { items: ReplicatedVolume[] }
  const reports = items.flatMap(({ status }) => status.lostWrites ?? [])
  console.log(
    `${lostAtMs.length} of ${acknowledged} acknowledged commits were lost; Skein reports ${JSON.stringify(reports)}`,
  )
  expect(reports).toHaveLength(1)
  const { since, until, seconds } = reports[0]!
  const isReported = (atMs: number) => atMs >= Math.max(copiedBeforeMs, Date.parse(since!)) && atMs <= Date.parse(until)
  expect(lostAtMs.filter((atMs) => !isReported(atMs))).toEqual([])
  expect(Math.max(...lostAtMs) - Math.min(...lostAtMs)).toBeLessThanOrEqual(seconds! * 1000)
}

test('a zone loses power: writes resume, the database loses only what Skein reports, and gets a second replica again', async () => {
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
    const copiedBeforeMs = Date.now()
    const [primary] = await untilCopied(first, 'the copy is in another zone')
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
    await expectLossReported(survivor, copiedBeforeMs)

    const holders = await untilCopied(survivor, 'the volume has a second replica again', 900_000)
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
