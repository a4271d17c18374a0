import { nodes } from '../../../../../../api/schema/generated/resources.ts'
import { readiness } from '../../../../../control/controller/node/lifecycle.ts'
import { bootMs } from '../../../../../control/object/failover-timing.ts'
import { onMain } from '../simulator/objects.ts'
import { expectPrediction, predict } from './prediction.ts'
import type { Server } from './server.ts'
import type { Shop } from './shop.ts'
import type { History } from './simulation.ts'

/** Any faults in any order, their repair, and then one failure that must end as `skein site check` has predicted. */
export const randomHistory: History = {
  async run(shop) {
    const { random } = shop.world
    await shop.deploy()
    for (let step = random.integer(0, 6); step > 0; step--) {
      await anyFault(shop, random.chance(0.4) ? shop.primary : random.pick(shop.servers))
      await shop.wait(0, random.pick([3, 20, 60, 90]))
    }
    await shop.heal()
    // The prediction leaves out the wait of a server that has just booted.
    await shop.until((2 * bootMs) / 1000, () => shop.servers.every((server) => server.uptimeMs() > bootMs))
    // A witness counts in the prediction only once it has responded for long enough to replace its stand-in.
    if (shop.shape.thirdVote === 'witness')
      await shop.until(160, () =>
        shop.servers.every((one) => one.siteLogs?.own?.status.arbiter?.startsWith('witness/')),
      )
    await shop.wait(0, 10)
    // A Node can turn Unknown just after the repair, until the modelled worker's next heartbeat.
    await shop.until(30, () => onMain(shop.world, nodes).every((node) => readiness(node) === 'True'))
    const victim = random.chance(0.8) ? shop.primary : shop.standby
    const failure = random.chance(0.7) ? 'death' : 'death-during-cut'
    const prediction = await predict(shop, { failure, node: victim.name })
    shop.client.reset()
    if (failure === 'death-during-cut') {
      shop.setLine(false)
      await shop.wait(70, 80)
    }
    victim.cutPower()
    await expectPrediction(shop, prediction)
  },
}

/** The port of each server's guard opens at its own time, and faults strike at any step of its switch. */
export const randomSwitch: History = {
  lease: 'arp',
  async run(shop) {
    const { random } = shop.world
    await shop.deploy()
    const opened = shop.servers.map(async (server) => {
      await shop.wait(0, random.pick([0.1, 0.1, 3, 30]))
      server.isGuardPortClosed = false
    })
    for (let step = random.integer(1, 3); step > 0; step--) {
      await shop.wait(0, 7)
      await anyFault(shop, random.chance(0.6) ? shop.primary : random.pick(shop.servers))
    }
    await Promise.all([...opened, shop.wait(20, 70)])
    await shop.heal()
  },
}

/** The witness comes and goes, and faults strike while the cluster takes its place or gives it back. */
export const randomStandIn: History = {
  shapes: { thirdVote: ['witness'] },
  async run(shop) {
    const { random } = shop.world
    await shop.deploy()
    const arbiter = () => shop.primary.siteLogs?.own?.status.arbiter
    for (let step = random.integer(1, 3); step > 0; step--) {
      const before = arbiter()
      shop.setArbiter(!shop.isWitnessOn)
      await shop.until(160, () => arbiter() !== before)
    }
    await shop.wait(0, random.pick([0.02, 0.5, 5]))
    // A witness that only seemed dead must grant nothing that counts.
    shop.setArbiter(true)
    await anyFault(shop, random.pick(shop.servers))
    await shop.wait(20, 70)
    await shop.heal()
  },
}

/** The faults of the mirror process and its disk, among the others. */
export const randomMirror: History = {
  shapes: { mode: ['mirrored'] },
  async run(shop) {
    const { random } = shop.world
    await shop.deploy()
    for (let step = random.integer(3, 10); step > 0; step--) {
      const server = random.pick(shop.servers)
      const { mirror } = server
      await random.pick<() => unknown>([
        () => mirror.kill(),
        () => [shop.world.note('disk error', server.name), mirror.model?.failDisk()],
        () => Object.assign(mirror, { isPortBlocked: !mirror.isPortBlocked }),
        () => anyFault(shop, server),
        () => anyFault(shop, server),
      ])()
      await shop.wait(0, random.pick([0.01, 1, 6, 30]))
    }
    await shop.heal()
  },
}

export function anyFault(shop: Shop, server: Server): unknown {
  const { random } = shop.world
  if (random.chance(0.6)) {
    if (!server.agent) return server.start()
    if (!server.hasCable) return server.setCable(true)
    if (server.process?.isStalled) return server.setStalled(false)
    if (shop.servers.some(({ drops }) => drops.size > 0)) return shop.reconnect()
  }
  if (!server.isGuardPortClosed && random.chance(0.15)) {
    server.guard.port.release()
    server.guardPath = random.pick(['open', 'blocked', 'held'] as const)
    return shop.world.note(`guard's path ${server.guardPath}`, server.name)
  }
  const other = random.pick(server.others)
  // With the router as the arbiter, servers that reach it but not each other both continue.
  const lost = shop.shape.thirdVote === 'router' ? 'packets' : random.pick(['frames', 'frames', 'packets'] as const)
  return random.pick<() => unknown>([
    () => server.cutPower(),
    () => server.setCable(false),
    () => server.setCable(false),
    () => server.drop(lost, server.others),
    () => server.others.map((one) => one.drop(lost, [server])),
    () => [server.drop(lost, [other]), other.drop(lost, [server])],
    () => server.killAgent(),
    () => server.stopAgent(),
    () => server.setStalled(true),
    () => server.guard.hang(),
    () => server.shutDown(),
    () => [shop.servers.map((one) => one.cutPower()), server.start()],
    () => shop.setLine(!shop.site.isLineUp),
    () => shop.setArbiter(false),
    () => shop.world.electLeader(),
  ])()
}
