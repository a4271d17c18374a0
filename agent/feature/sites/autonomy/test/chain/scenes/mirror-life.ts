/** Planned changes of a mirror: its beginning, growth, another standby, the trash and the weekly check. */

import { protectedClassName, volumeSupportAnnotation } from '../../../../../../../api/object/volume-kind.ts'
import * as refs from '../../../../../../../api/schema/generated/resources.ts'
import { nameOf } from '../../../../../../control/object/meta.ts'
import { undeleteVolume } from '../../../../../data/volumes/control/trash.ts'
import { mirroredBytesFor } from '../../../../../data/volumes/image/image-file.ts'
import type { StoredNote } from '../../../../../data/volumes/mirror/side.ts'
import { namespace, onMain } from '../../simulator/objects.ts'
import { regions } from '../mirrors.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import type { History } from '../simulation.ts'
import { changeState, cutAtStep, expectServedBy, expectWithin, mirrorHistory, reboot } from './mirror-steps.ts'

const [hourMs, weekMs] = [3_600_000, 7 * 86_400_000]

async function allowMirrors(shop: Shop, isAllowed: boolean): Promise<void> {
  const support = { modes: isAllowed ? ['copied', 'mirrored'] : ['copied'], freeBytes: 1e11 }
  const metadata = { annotations: { [volumeSupportAnnotation]: JSON.stringify(support) } }
  shop.shape.mode = isAllowed ? 'mirrored' : 'copied'
  for (const server of shop.servers) {
    server.canMirror = isAllowed
    await shop.admin.resource(refs.nodes).patch(server.name, { metadata }, { type: 'merge' })
    server.inAgent(() => server.wakeHolders?.())
  }
}

/** A protected volume before the cluster's upgrade is confirmed. */
const asCopy = {
  deploy: (shop: Shop): Promise<void> => allowMirrors(shop, false).then(() => shop.deploy(protectedClassName)),
}

async function grow(shop: Shop): Promise<void> {
  const spec = { resources: { requests: { storage: '2Gi' } } }
  await shop.admin.resource(refs.persistentvolumeclaims, namespace).patch('data', { spec }, { type: 'merge' })
}

const expectGrown = (shop: Shop): Promise<void> =>
  expectWithin(
    shop,
    400,
    'both images and the filesystem grow',
    () =>
      shop.volume!.status.capacityBytes === 2 ** 31 &&
      shop.servers.every(
        ({ mirror }) =>
          mirror.status?.header.geometry.sizeBytes === mirroredBytesFor({ ...shop.volume!.spec, sizeBytes: 2 ** 31 }),
      ),
  )

const expectClosed = (shop: Shop): Promise<void> =>
  expectWithin(shop, 40, 'both images are closed', () => shop.servers.every(({ mirror }) => !mirror.status))

async function trash(shop: Shop): Promise<void> {
  await shop.admin.resource(shop.workloads, namespace).delete('db')
  await shop.admin.resource(refs.persistentvolumeclaims, namespace).delete('data')
  await expectWithin(shop, 60, 'the volume is in the trash', () => !onMain(shop.world, refs.persistentvolumes).length)
}

async function undelete(shop: Shop): Promise<void> {
  await undeleteVolume(shop.admin, nameOf(shop.volume!))
  await shop.createWorkload()
}

const checkOf = ({ images }: Server): StoredNote['check'] => (images.own!.record.notes!.mirror as StoredNote).check

/** Stands for the passing of time, which would take too long to simulate. */
function makeCheckDue(server: Server, inMs: number): void {
  server.killAgent()
  checkOf(server)!.dueAtMs = Date.now() + inMs
  server.start()
}

export const mirrorLife: Record<string, History> = {
  'from-copy': mirrorHistory(async ({ shop }) => {
    const { counts } = shop.world
    const starts = (): number => counts['container started']! + (counts['container restarted'] ?? 0)
    const before = starts()
    await allowMirrors(shop, true)
    await shop.heal()
    const restarts = starts() - before
    if (restarts !== 1) shop.world.fail('the pod restarts once', `${restarts} times`)
  }, asCopy),
  'from-copy-with-power-cut': mirrorHistory(async ({ shop, seed }) => {
    cutAtStep(shop, seed % 40)
    await allowMirrors(shop, true)
  }, asCopy),
  'from-copy-primary-dies': mirrorHistory(async ({ shop, primary, standby }) => {
    await allowMirrors(shop, true)
    await expectWithin(shop, 60, 'the resync begins', () => standby.mirror.status?.link === 'resyncing')
    primary.cutPower()
    await shop.wait(90)
    const reports = await shop.holders.ask(standby.name)
    if (!reports.some(({ role }) => role === 'orphan') || !standby.images.list().some(({ newest }) => newest?.writes))
      shop.world.fail('the old copy is kept', '')
  }, asCopy),
  'copy-waits-for-primary': mirrorHistory(async ({ shop, primary }) => {
    primary.cutPower()
    await shop.wait(90)
    if (shop.volume!.status.primary !== primary.name) shop.world.fail('a protected copy does not fail over', '')
    await allowMirrors(shop, true)
  }, asCopy),
  'class-mirrored': mirrorHistory(
    async ({ shop, primary }) => {
      await primary.shutDown('reboot')
      await expectWithin(
        shop,
        60,
        'a handover clears the write intents',
        () => shop.world.counts['write intents cleared'],
      )
    },
    { deploy: (shop) => shop.deploy('mirrored') },
  ),
  'first-start-with-power-cut': mirrorHistory(async () => {}, {
    deploy(shop) {
      cutAtStep(shop, shop.world.random.below(36))
      return shop.deploy()
    },
  }),
  growth: mirrorHistory(async ({ shop, seed }) => {
    cutAtStep(shop, seed % 5)
    await grow(shop)
    await expectGrown(shop)
  }),
  'growth-without-standby': mirrorHistory(async ({ shop, standby }) => {
    standby.cutPower()
    await grow(shop)
    await shop.wait(20)
    standby.start()
    await expectGrown(shop)
  }),
  'standby-replaced': mirrorHistory(
    async ({ shop, primary, standby }) => {
      const third = primary.others.find((one) => one !== standby)!
      const spec = { unschedulable: true }
      await shop.admin.resource(refs.nodes).patch(standby.name, { spec }, { type: 'merge' })
      // As placement does for a pod that waits on the third server. The former standby is still connected.
      await changeState(shop, (state) => ({
        ...state,
        mirror: { peer: third.name, state: 'outdated', fencings: state.mirror!.fencings + 1 },
        retiring: [standby.name],
      }))
      await expectWithin(shop, 60, 'the former standby deletes its image', () => standby.images.size === 0)
    },
    { shapes: { thirdVote: ['third server'] } },
  ),
  'absent-standby-replaced': mirrorHistory(
    async ({ shop, primary, standby }) => {
      standby.cutPower()
      await expectServedBy(shop, primary, 10, 'the primary continues alone')
      await expectWithin(shop, 700, 'the mirror is replaced', () => primary.mirror.status?.link === 'in-sync')
      standby.start()
      await expectWithin(shop, 60, 'the former standby deletes its image', () => standby.images.size === 0)
    },
    { shapes: { thirdVote: ['third server'] } },
  ),
  undelete: mirrorHistory(async ({ shop }) => {
    await trash(shop)
    await expectClosed(shop)
    if (shop.volume!.status.mirror?.state !== 'current') shop.world.fail('a mirror stays current in the trash', '')
    await undelete(shop)
  }),
  'undelete-after-a-power-cut': mirrorHistory(async ({ shop, seed }) => {
    cutAtStep(shop, seed % 12)
    await trash(shop)
    await shop.wait(90)
    await expectClosed(shop)
    await undelete(shop)
  }),
  purge: {
    shapes: { mode: ['mirrored'] },
    async run(shop) {
      await shop.deploy()
      await trash(shop)
      await changeState(shop, (state) => ({ ...state, purged: true }))
      await expectWithin(shop, 60, 'the images are deleted', () => shop.servers.every(({ images }) => !images.size))
    },
  },
  'weekly-check': mirrorHistory(async ({ shop, primary }) => {
    const { mirror, world } = primary
    const expectDue = (inMs: number): void => {
      const leftMs = checkOf(primary)!.dueAtMs - Date.now()
      if (leftMs > inMs || leftMs < inMs - 120_000) world.fail("the check's schedule", `it is due in ${leftMs} ms`)
    }
    expectDue(hourMs)
    makeCheckDue(primary, 15_000)
    await shop.wait(10)
    if (mirror.check) world.fail("the check's schedule", 'it has begun early')
    await expectWithin(shop, 10, 'the check begins', () => mirror.check)
    mirror.check!.repairedRegions++
    // Each new agent saves the progress.
    for (let restarts = 0; restarts < 2; restarts++) {
      await shop.wait(5)
      primary.killAgent()
      primary.start()
    }
    await shop.wait(5)
    await reboot(shop.servers)
    await expectWithin(shop, 30 + regions, 'the check ends', () => checkOf(primary)!.last)
    if (!mirror.checks.at(-1)) world.fail('the check continues after a reboot', 'it began again')
    const { repairedRegions } = mirror.volume!.report().mirror!
    if (repairedRegions !== 1) world.fail('each finding counts once', `${repairedRegions} times`)
    expectDue(weekMs)
  }),
}
