/** DRBD arrives and goes, with a power cut before or after any write to an image's record. */
import {
  replicatedVolumes,
  type VolumeMode,
  type VolumeSpec,
  volumeSupportAnnotation,
} from '../../../../../../../api/object/volume-kind.ts'
import { nodes, pods } from '../../../../../../../api/schema/generated/resources.ts'
import { nameOf } from '../../../../../../control/object/meta.ts'
import { namespace, onMain } from '../../simulator/objects.ts'
import type { MemoryImage } from '../images.ts'
import { after } from '../process.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import type { History } from '../simulation.ts'
import { pair } from './situation.ts'

const patch = (shop: Shop, spec: Partial<VolumeSpec>): Promise<unknown> =>
  shop.world.api.client('admin').resource(replicatedVolumes).patch(nameOf(shop.volume!), { spec }, { type: 'merge' })

async function setDrbd({ name, images, world }: Server, hasDrbd: boolean): Promise<void> {
  images.hasDrbd = hasDrbd
  const support = { modes: hasDrbd ? ['copied', 'mirrored'] : ['copied'], freeBytes: 1e11 }
  const metadata = { annotations: { [volumeSupportAnnotation]: JSON.stringify(support) } }
  await world.api.client('admin').resource(nodes).patch(name, { metadata }, { type: 'merge' })
}

async function bootWith(hasDrbd: boolean, servers: Server[]): Promise<void> {
  for (const server of servers) server.cutPower()
  for (const server of servers) await setDrbd(server, hasDrbd)
  await Bun.sleep(3000)
  for (const server of servers) server.start()
}

async function installDrbd(shop: Shop): Promise<void> {
  for (const server of shop.servers) await setDrbd(server, true)
  await patch(shop, { prefersMirror: true })
  await shop.wait(5)
  if (shop.volume!.status.mirror) shop.world.fail('no unrequested restart', 'the volume became a mirror')
  for (const pod of onMain(shop.world, pods))
    await shop.world.api.client('admin').resource(pods, namespace).delete(nameOf(pod))
}

function settle(shop: Shop, mode: VolumeMode): Promise<void> {
  shop.shape.mode = mode
  return shop.heal()
}

function expectNoLoss({ client, servers, world }: Shop): void {
  if (client.observed.lostSeconds > 0) world.fail('a change of mode loses nothing', JSON.stringify(client.observed))
  if (servers.some(({ images }) => images.divergedCount > 0 || images.list().length > 1))
    world.fail('no image is left over', '')
}

/** The replica must have the data, and the pod must be guarded in either mode. */
async function isolatePrimary(shop: Shop): Promise<void> {
  const { primary, client, world } = shop
  primary.drop('frames', primary.others)
  primary.hasCable = false
  world.changed('cable pulled', primary.name)
  if (!(await shop.until(120, () => shop.primary !== primary))) world.fail('the replica takes over', '')
  await shop.wait(5)
  if (client.observed.lostSeconds > 25) world.fail('the replica is recent', JSON.stringify(client.observed))
}

/** The power returns before a copy may be promoted, so nothing may be lost. */
function cutAtStep({ servers, world }: Shop, step: number): void {
  let steps = 0
  for (const server of servers)
    server.images.losesPower = () => {
      if (steps++ !== step) return false
      const victims = world.random.pick([[server], servers])
      world.note('power cut at a step', `${step} on ${server.name}`)
      after(0, () => {
        for (const victim of victims) victim.cutPower()
        for (const victim of victims) after(3000, () => victim.start())
      })
      return true
    }
}

interface Change {
  modes: [from: VolumeMode, to: VolumeMode]
  /** At least twice the number of writes. */
  steps: number
  act(shop: Shop): Promise<void>
}

const changes: Record<string, Change> = {
  'drbd-arrives': { modes: ['copied', 'mirrored'], steps: 40, act: installDrbd },
  'both-lose-drbd': { modes: ['mirrored', 'copied'], steps: 40, act: ({ servers }) => bootWith(false, servers) },
  'primary-loses-drbd': { modes: ['mirrored', 'copied'], steps: 40, act: ({ primary }) => bootWith(false, [primary]) },
  'standby-loses-drbd': { modes: ['mirrored', 'copied'], steps: 40, act: ({ standby }) => bootWith(false, [standby]) },
}

const historyOf = ({ modes: [from, to], steps, act }: Change): History => ({
  shapes: { ...pair, mode: [from] },
  async run(shop, seed) {
    await shop.deploy()
    cutAtStep(shop, seed % steps)
    await act(shop)
    await settle(shop, to)
    cutAtStep(shop, -1)
    expectNoLoss(shop)
    await isolatePrimary(shop)
  },
})

/** Consecutive seeds cut the power at consecutive steps. */
export const modeChanges: Record<string, History> = {
  ...Object.fromEntries(Object.entries(changes).map(([name, change]) => [`mode-${name}`, historyOf(change)])),
  'mode-during-cut': {
    shapes: { ...pair, mode: ['mirrored'], kind: ['Deployment'], thirdVote: ['witness'] },
    async run(shop) {
      await shop.deploy()
      shop.setLine(false)
      await bootWith(false, [shop.standby])
      shop.shape.mode = 'copied'
      await shop.wait(130)
      await isolatePrimary(shop)
    },
  },
  'mode-survivor-lacks-drbd': {
    shapes: { ...pair, mode: ['mirrored'] },
    async run(shop) {
      await shop.deploy()
      const { primary, standby } = shop
      primary.cutPower()
      await bootWith(false, [standby])
      if (!(await shop.until(200, () => shop.primary === standby))) shop.world.fail('the replica takes over', '')
      await settle(shop, 'copied')
      await bootWith(true, [standby])
      await settle(shop, 'mirrored')
      expectNoLoss(shop)
    },
  },
  'mode-primary-dies-in-resync': {
    shapes: { ...pair, mode: ['copied'] },
    async run(shop) {
      await shop.deploy()
      const { primary, standby, world } = shop
      const image = (): MemoryImage => standby.images.list()[0]!
      await installDrbd(shop)
      await shop.until(60, () => image().device.kernel.link === 'resyncing')
      primary.cutPower()
      if (!(await shop.until(180, () => image().newest?.writes))) world.fail('the old copy returns', '')
      await shop.wait(30)
      await settle(shop, 'copied')
      expectNoLoss(shop)
    },
  },
  'mode-port-blocked': {
    shapes: { ...pair, mode: ['mirrored'] },
    async run(shop) {
      await shop.deploy()
      for (const { images } of shop.servers) images.blocksDrbd = true
      if (!(await shop.until(300, () => !shop.volume!.status.mirror))) shop.world.fail('the mirror becomes a copy', '')
      await settle(shop, 'copied')
      expectNoLoss(shop)
      await isolatePrimary(shop)
    },
  },
  'mode-class-mirrored': {
    shapes: { ...pair, mode: ['mirrored'] },
    async run(shop, seed) {
      await shop.deploy('mirrored')
      const { primary, client, world } = shop
      cutAtStep(shop, seed % 40)
      await bootWith(false, shop.servers)
      if (!(await shop.until(120, () => client.isServed))) world.fail('it serves without DRBD', '')
      await shop.wait(10)
      // The peer lacks those writes, and must not take over.
      primary.cutPower()
      await shop.wait(60)
      await bootWith(true, shop.servers)
      await settle(shop, 'mirrored')
      cutAtStep(shop, -1)
      expectNoLoss(shop)
      await isolatePrimary(shop)
    },
  },
}
