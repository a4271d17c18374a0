/** The failures that the agent handles for the mirror process. mirror/DESIGN.md in the volumes' folder lists them. */

import { nameOf } from '../../../../../../control/object/meta.ts'
import { applyPromotion, planPromotion } from '../../../../../data/volumes/control/manual-promotion.ts'
import { confirmPrimary } from '../../../../../data/volumes/decision/promote.ts'
import { contains } from '../../../../../data/volumes/test/simulator/world.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import type { History } from '../simulation.ts'
import {
  type Cast,
  changeState,
  cutAtStep,
  expectServedBy,
  expectWithin,
  mirrorHistory,
  reboot,
} from './mirror-steps.ts'
import { guarded } from './situation.ts'

/** The cluster's store then decides about the volume, and the site cannot reach it. */
async function loseQuorum(shop: Shop): Promise<void> {
  await shop.unbind()
  shop.setLine(false)
}

/** Cuts the site off, until the standby has waived its failover. */
async function waive(shop: Shop, isBound: boolean): Promise<void> {
  await (isBound ? shop.setLine(false) : loseQuorum(shop))
  await expectWithin(shop, 30, 'the standby waives its failover', () => shop.primary.mirror.hasPermit)
}

async function outdate({ shop, primary, standby }: Cast): Promise<void> {
  standby.mirror.isPortBlocked = true
  await expectWithin(shop, 20, 'the mirror is outdated', () => shop.volume!.status.mirror?.state === 'outdated')
  await expectServedBy(shop, primary, 5, 'the primary continues alone')
  await shop.wait(3)
}

const force = (server: Server): Promise<unknown> => server.process!.run(() => server.mirror.volume!.force())

async function promoteByForce(shop: Shop, { name: to }: Server): Promise<void> {
  const plan = await planPromotion(shop.admin, shop.holders, nameOf(shop.volume!), { to, isForced: true })
  await applyPromotion(shop.admin, plan)
}

/** Returns the step that boots the server from a copy of its present disk. */
function snapshotOf(server: Server): () => Promise<void> {
  const restore = server.images.own!.save()
  return () =>
    reboot([server], () => {
      restore()
      server.logId = crypto.randomUUID()
    })
}

/** A person gives the server's last writes up, and they must then be found in an image that was set aside. */
async function expectKept(shop: Shop, loser: Server, giveUp: () => Promise<unknown>): Promise<void> {
  const { data } = loser.images.own!.mirror
  shop.client.allowsTwoWriters = true
  await giveUp()
  await shop.bind()
  await shop.heal()
  if (!loser.images.diverged.some(({ mirror }) => contains(mirror.data, data)))
    shop.world.fail('writes that were given up are kept', loser.name)
}

export const mirrorFaults: Record<string, History> = {
  'process-dies-without-agent': mirrorHistory(async ({ shop, primary }) => {
    primary.killAgent()
    primary.mirror.kill()
    await shop.wait(3)
    primary.start()
    await expectServedBy(shop, primary, 20, 'the volume is mounted again')
  }),
  'standby-process-dies': mirrorHistory(async ({ shop, primary, standby }) => {
    standby.mirror.kill()
    await expectServedBy(shop, primary, 2, 'the primary continues')
    await expectWithin(shop, 10, 'the standby connects again', () => primary.mirror.status?.link === 'in-sync')
  }),
  'agents-restart': mirrorHistory(async ({ shop }) => {
    shop.client.reset()
    for (const server of shop.servers) server.killAgent()
    await shop.wait(3)
    await shop.heal()
    if (shop.client.observed.outageSeconds > 1) shop.world.fail('no write waits for an agent', '')
  }),
  'primary-disk-error': mirrorHistory(async ({ shop, primary, standby }) => {
    primary.mirror.model!.failDisk()
    await expectServedBy(shop, standby, 20, 'the standby takes over')
  }),
  'disk-error-while-alone': mirrorHistory(async (cast) => {
    const { shop, primary } = cast
    await outdate(cast)
    primary.mirror.model!.failDisk()
    await expectServedBy(shop, primary, 15, 'the volume is mounted again')
  }),
  'standby-disk-error': mirrorHistory(async ({ shop, primary, standby }) => {
    standby.mirror.model!.failDisk()
    await expectServedBy(shop, primary, 2, 'the primary continues alone')
    await expectWithin(shop, 45, 'the standby connects again', () => primary.mirror.status?.link === 'in-sync')
  }),
  'port-blocked': mirrorHistory(async (cast) => {
    const { shop, primary, standby } = cast
    await outdate(cast)
    await expectWithin(shop, 30, 'the report names the port', () =>
      primary.mirror.volume!.report().error?.includes('allow TCP port'),
    )
    standby.mirror.isPortBlocked = false
    await expectWithin(shop, 10, 'the standby connects again', () => primary.mirror.status?.link === 'in-sync')
  }),
  'primary-loses-fuse': mirrorHistory(async ({ shop, primary, standby }) => {
    await reboot([primary], () => Object.assign(primary.mirror, { hasFuse: false }))
    await expectServedBy(shop, standby, 40, 'the standby takes over')
  }),
  'leave-without-quorum': mirrorHistory(async ({ shop, primary, standby }) => {
    await loseQuorum(shop)
    await standby.shutDown('reboot')
    await expectServedBy(shop, primary, 1, 'the primary continues alone')
    await shop.wait(10)
    standby.start()
    await expectWithin(shop, 30, 'the standby connects again', () => primary.mirror.status?.link === 'in-sync')
  }),
  /** The primary must not get the time to connect again, and to give up its permission to be alone. */
  'slow-leave': mirrorHistory(async ({ shop, primary, standby }) => {
    await loseQuorum(shop)
    standby.mirror.detachMs = 12_000
    await standby.shutDown('reboot')
    standby.mirror.detachMs = 0
    await shop.wait(5)
    await expectServedBy(shop, primary, 1, 'the primary continues alone')
  }),
  /** The Volume still calls the mirror current. */
  'failover-after-leave': mirrorHistory(async ({ shop, primary, standby }) => {
    await loseQuorum(shop)
    await standby.shutDown('reboot')
    await shop.wait(5)
    primary.cutPower()
    shop.setLine(true)
    standby.start()
    await shop.wait(200)
  }),
  'reboot-without-quorum': mirrorHistory(async ({ shop, primary }) => {
    await loseQuorum(shop)
    await reboot(shop.servers)
    await expectServedBy(shop, primary, 30, 'two nodes resume without quorum')
  }),
  'alone-reboots-without-quorum': mirrorHistory(async (cast) => {
    const { shop, primary } = cast
    await outdate(cast)
    await loseQuorum(shop)
    await reboot([primary])
    await expectServedBy(shop, primary, 30, 'a primary that is alone needs no quorum')
  }),
  'waived-standby-dies': mirrorHistory(async ({ shop, primary, standby, seed }) => {
    await waive(shop, seed % 2 === 0)
    standby.cutPower()
    await shop.wait(30)
    await expectServedBy(shop, primary, 1, 'the primary continues alone')
    await reboot([primary])
    await expectServedBy(shop, primary, 150, 'a primary that is alone needs no quorum')
  }),
  /** The Volume still calls the mirror current. */
  'failover-after-waiver': mirrorHistory(async ({ shop, primary, standby, seed }) => {
    await waive(shop, seed % 2 === 0)
    standby.cutPower()
    await shop.wait(20)
    primary.cutPower()
    shop.setLine(true)
    standby.start()
    await shop.wait(200)
  }),
  /** The standby may take over only when the primary's pod has its guard back. */
  'cable-pulled-after-waiver': mirrorHistory(
    async ({ shop, primary, standby }) => {
      await waive(shop, true)
      shop.setLine(true)
      for (let steps = 0; steps < 3000 && standby.mirror.volume!.report().mirror?.hasWaived; steps++)
        await shop.wait(0.01)
      primary.setCable(false)
      await expectServedBy(shop, standby, 60, 'the mirror takes over')
    },
    { shapes: guarded },
  ),
  'primary-is-forced': mirrorHistory(async ({ shop, primary, standby }) => {
    await loseQuorum(shop)
    standby.cutPower()
    await shop.wait(10)
    if (shop.client.isServed) shop.world.fail('writes wait for the mirror or for quorum', '')
    await force(primary)
    await expectServedBy(shop, primary, 8, 'a forced primary continues alone')
    await shop.wait(5)
  }),
  'standby-is-forced': mirrorHistory(async ({ shop, primary, standby }) => {
    await loseQuorum(shop)
    primary.cutPower()
    await shop.wait(10)
    await force(standby)
    await expectWithin(shop, 8, 'a forced standby mounts the volume', () => standby.images.own!.isMounted)
    shop.setLine(true)
    await expectServedBy(shop, standby, 120, 'the Volume learns of the force')
  }),
  'split-brain': mirrorHistory(
    async (cast) => {
      const { shop, primary, standby, seed } = cast
      await outdate(cast)
      await shop.unbind()
      primary.cutPower()
      await shop.wait(10)
      await expectKept(shop, primary, async () => {
        await promoteByForce(shop, standby)
        await expectServedBy(shop, standby, 120, 'a forced standby takes over')
        cutAtStep(shop, seed % 20)
      })
    },
    { diverged: 1 },
  ),
  'split-brain-without-quorum': mirrorHistory(
    async (cast) => {
      const { shop, primary, standby } = cast
      await outdate(cast)
      await loseQuorum(shop)
      await expectKept(shop, primary, () => force(standby))
    },
    { diverged: 1 },
  ),
  'primary-rolled-back': mirrorHistory(async ({ shop, primary, standby, seed }) => {
    const rollBack = snapshotOf(primary)
    await shop.wait(5)
    cutAtStep(shop, seed % 20)
    await rollBack()
    await expectServedBy(shop, standby, 180, 'the standby takes over')
  }),
  'standby-rolled-back': mirrorHistory(async ({ shop, standby, seed }) => {
    const rollBack = snapshotOf(standby)
    await shop.wait(5)
    cutAtStep(shop, seed % 20)
    await rollBack()
  }),
  /** The outdated standby has writes that the old disk lacks. */
  'alone-rolled-back': mirrorHistory(
    async (cast) => {
      const { shop, primary, standby } = cast
      const rollBack = snapshotOf(primary)
      await shop.wait(5)
      await outdate(cast)
      await rollBack()
      standby.mirror.isPortBlocked = false
      await shop.wait(40)
      if (shop.client.isServed) shop.world.fail('a person chooses between the disks', '')
      await expectKept(shop, standby, () => changeState(shop, confirmPrimary))
    },
    { diverged: 1 },
  ),
  'metadata-lost': mirrorHistory(async ({ shop }) => {
    const server = shop.world.random.pick(shop.servers)
    await reboot([server], () => Object.assign(server.mirror.model!, { header: undefined }))
  }),
  'standby-disk-replaced': mirrorHistory(({ standby }) => reboot([standby], () => standby.images.clear())),
}
