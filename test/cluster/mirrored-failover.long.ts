/** What users run: two servers with systemd, cgroup v2, DRBD and a watchdog, and a database with default settings. */
import '../lab/needs-root.ts'
import { afterAll, expect } from 'bun:test'
import { testIf } from '../lab/conditional.ts'
import { LanTill } from '../lab/sites/lan-till.ts'
import { untilSellsWithoutLoss, whileSelling } from '../storage/mirrored-sales.ts'

let till: LanTill
afterAll(() => till?.close(), 120_000)

testIf(process.arch === 'x64', 'real hosts need x86-64')(
  "no confirmed order is lost when a mirror's primary loses power",
  async () => {
    till = await LanTill.open('failover')
    await till.install()
    await whileSelling(till, async () => {
      const { primary, standby } = await till.untilMirrored()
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
