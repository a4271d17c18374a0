/** What users run: two servers with systemd, cgroup v2, DRBD and a watchdog, and a database with default settings. */
import '../lab/needs-root.ts'
import { afterAll, expect } from 'bun:test'
import { testIf } from '../lab/conditional.ts'
import type { Server } from '../lab/server.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { untilSellsWithoutLoss, whileSelling } from '../storage/mirrored-sales.ts'

let till: LanTill
afterAll(() => till?.close(), 120_000)

testIf(process.arch === 'x64', 'real hosts need x86-64')(
  'a running database gets its mirror with the second server, and then loses no order in a power cut',
  async () => {
    till = await LanTill.open('failover')
    const { office } = till.shop
    const join = async (server: Server) => {
      await server.start(['--join', await office.token()])
      await till.shop.cluster.untilReady([server])
      await server.writeKubeconfig()
    }
    const startTime = () => till.query(till.servers[0]!, 'select pg_postmaster_start_time()::text')
    await office.up()
    await office.ask('node', 'voters', '1')
    await join(till.servers[0]!)
    await till.installDatabase()
    const started = await startTime()
    expect(started).toHaveLength(1)
    expect((await till.volume(office)).mode).toBe('copied')
    await whileSelling(till, async () => {
      await join(till.servers[1]!)
      const { primary, standby } = await till.untilMirrored()
      expect(await startTime()).toEqual(started)
      await till.shop.until('the primary is healthy, and has a watchdog', async () =>
        (await primary.ask('status')).includes('watchdog: yes'),
      )
      expect((await standby.skein(['check'])).stdout).toMatch(/^volumes +ok +classes copied and mirrored/m)
      await till.untilMirrored()
      await till.shop.untilPaired('cluster')
      await primary.powerOff()
      await untilSellsWithoutLoss(till)
      await primary.start()
      expect((await till.untilMirrored()).primary.name).toBe(standby.name)
      expect(till.servers.map(({ reboots }) => reboots)).toEqual([0, 0])
    })
  },
  1200_000,
)
