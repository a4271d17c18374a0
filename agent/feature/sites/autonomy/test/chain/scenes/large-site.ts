/** Sites with enough servers for quiet guards. */

import { siteLabel } from '../../../../../../../api/object/site.ts'
import { nodes } from '../../../../../../../api/schema/generated/resources.ts'
import { anyFault } from '../random-history.ts'
import type { Scene } from '../scene.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import type { History } from '../simulation.ts'

const sized = (...size: number[]) => ({ thirdVote: ['third server'], kind: ['StatefulSet'], size }) as const
const large = sized(7, 8)

const votersOf = ({ servers, primary }: Shop): Server[] =>
  servers.filter(({ name }) => primary.siteLogs!.own!.status.voters.includes(name))

/** Leaves the primary without a vote, so that its guard is quiet. */
async function quietPrimary(shop: Shop): Promise<void> {
  const { primary, world } = shop
  if (votersOf(shop).includes(primary)) {
    primary.killAgent()
    await shop.wait(75)
    primary.start()
  }
  await shop.wait(20, 30)
  const { report } = primary.guard.files
  if (report?.contacts?.quietMs === undefined || report.atMs > report.contacts.quietMs + 1)
    world.fail('a quiet guard', `${primary.name} challenges all peers`)
}

/** The next agent replaces the guard, as after an upgrade or a rollback. */
function replaceAgent(server: Server): void {
  const { agent, guard } = server
  server.killAgent()
  if (guard.files.stored.guard) guard.files.stored.guard.isAlive = false
  if (agent) server.start()
}

export const largeSiteScenes: Record<string, Scene> = {
  /** Most peers have last granted long before the fence begins. */
  'large-pulled-cable': {
    result: { copied: 'fails over' },
    shapes: sized(24),
    async act({ shop, primary }) {
      await quietPrimary(shop)
      primary.setCable(false)
    },
  },
  /** The turns of a quiet guard would take longer than its lease. */
  'large-two-voters-die': {
    result: { copied: 'continues' },
    shapes: sized(24),
    async act({ shop }) {
      await quietPrimary(shop)
      for (const voter of votersOf(shop).slice(1)) voter.cutPower()
    },
  },
  /** The voters begin a fence, but the other servers still grant. */
  'large-voters-lose-primary': {
    result: { copied: 'continues' },
    shapes: large,
    async act({ shop, primary }) {
      await quietPrimary(shop)
      for (const voter of votersOf(shop)) voter.guardPath = 'blocked'
      primary.killAgent()
    },
  },
  'large-disk-fails': {
    result: { copied: 'fails over' },
    shapes: large,
    async act(cast) {
      await quietPrimary(cast.shop)
      cast.primary.faults.disk = 'failed'
    },
  },
  'large-upgrade': {
    result: { copied: 'continues' },
    shapes: large,
    async act({ shop }) {
      const { servers, world } = shop
      const fences = () => servers.reduce((sum, { liftedFences }) => sum + liftedFences.size, 0)
      const before = fences()
      for (const server of [...servers, ...servers]) {
        replaceAgent(server)
        await shop.wait(5, 10)
      }
      if (fences() > before) world.fail('no needless fence', `${fences() - before} were begun`)
    },
  },
}

/** Any faults, while servers are upgraded, and leave and join the site around the size at which guards become quiet. */
export const randomLargeSite: History = {
  shapes: { thirdVote: ['third server'], size: [6, 6, 7, 9] },
  async run(shop) {
    const { random, api } = shop.world
    const moveTo = (site: string, { name }: Server) =>
      api
        .client('admin')
        .resource(nodes)
        .patch(name, { metadata: { labels: { [siteLabel]: site } } }, { type: 'merge' })
    await shop.deploy()
    if (random.chance(0.7)) await quietPrimary(shop)
    const spare = shop.servers.findLast((server) => server.images.size === 0 && !votersOf(shop).includes(server))!
    for (let step = random.integer(2, 8); step > 0; step--) {
      if (random.chance(0.4)) replaceAgent(random.pick(shop.servers))
      if (random.chance(0.3) && spare.images.size === 0) await moveTo(random.pick(['shop', 'elsewhere']), spare)
      await shop.wait(0, 3)
      await anyFault(shop, random.pick([shop.primary, random.pick(shop.servers)]))
      await shop.wait(0, random.pick([3, 20, 60]))
    }
    await moveTo('shop', spare)
    await shop.heal()
  },
}
