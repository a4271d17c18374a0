import type { Step } from '../contracts.ts'
import { backUp } from '../repair/backups.ts'

/** A site's internet connection fails, and somebody there starts a backup. A bound site tries to restart a database just before the line returns. */
export const step: Step = {
  run(world, { random, hold }) {
    const site = random.pick(world.sites)
    return world.cutOff(site, async () => {
      const inSite = world.peers.find((one) => one.site === site && one.isOn)
      await Promise.all([hold(), inSite && backUp(world, (line) => world.admin.run(line, inSite, 30_000))])
      const server = world.bound?.servers.find((one) => one.site === site && one.isOn)
      const ledger = world.ledgers.find(({ pvc, owner }) => pvc.startsWith('shop/') && owner === 'kubectl')
      if (server && ledger)
        await world.admin.run(
          `kubectl --server=https://127.0.0.1:6442 -n shop delete pod ${ledger.name}-0 --wait=false`,
          server,
          10_000,
        )
    })
  },
}
