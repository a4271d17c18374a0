/** What the scenes about mirrors have in common. */
import { replicatedVolumes, type VolumeState } from '../../../../../../../api/object/volume-kind.ts'
import { nameOf } from '../../../../../../control/object/meta.ts'
import { after } from '../process.ts'
import type { Server } from '../server.ts'
import type { Shop } from '../shop.ts'
import type { History } from '../simulation.ts'
import { pair } from './situation.ts'

export interface Cast {
  shop: Shop
  primary: Server
  standby: Server
  seed: number
}

export async function expectWithin(
  shop: Shop,
  seconds: number,
  invariant: string,
  holds: () => unknown,
): Promise<void> {
  if (await shop.until(seconds, holds)) return
  shop.world.fail(invariant, `not within ${seconds} s`)
  await shop.wait(0)
}

export const expectServedBy = (shop: Shop, server: Server, seconds: number, invariant: string): Promise<void> =>
  shop.wait(1).then(() => expectWithin(shop, seconds, invariant, () => shop.client.isServed && shop.primary === server))

export async function changeState(shop: Shop, change: (state: VolumeState) => VolumeState): Promise<void> {
  const volumes = shop.admin.resource(replicatedVolumes)
  const volume = await volumes.get(nameOf(shop.volume!))
  await volumes.update({ ...volume, status: change(volume.status) })
}

export async function reboot(servers: Server[], whileOff = (): unknown => undefined): Promise<void> {
  for (const server of servers) server.cutPower()
  await whileOff()
  await Bun.sleep(3000)
  for (const server of servers) server.start()
}

/** Cuts the power before or after one write to an image's record or metadata. Consecutive seeds choose consecutive steps. */
export function cutAtStep({ servers, world }: Shop, step: number): void {
  let steps = 0
  for (const server of servers)
    server.images.losesPower = () => {
      if (steps++ !== step) return false
      world.note('power cut at a step', `${step} on ${server.name}`)
      after(0, () => void reboot(world.random.pick([[server], servers])))
      return true
    }
}

interface Options extends Pick<History, 'shapes'> {
  /** Instead of a protected volume that has its mirror. */
  deploy?(shop: Shop): Promise<void>
  /** How many images must have been set aside in the end. */
  diverged?: number
}

/** After `act`, the mirror must become current again, and then take over without a loss. */
export const mirrorHistory = (act: (cast: Cast) => Promise<unknown>, options: Options = {}): History => ({
  shapes: { ...pair, mode: ['mirrored'], ...options.shapes },
  async run(shop, seed) {
    const { world, servers } = shop
    await (options.deploy?.(shop) ?? shop.deploy())
    await shop.wait(0, 5)
    await act({ shop, primary: shop.primary, standby: shop.standby, seed })
    await shop.bind()
    await shop.heal()
    cutAtStep(shop, -1)
    const diverged = servers.flatMap(({ images }) => images.diverged).length
    if (diverged !== (options.diverged ?? 0)) world.fail('only diverged images are kept', `${diverged} are`)
    await expectWithin(shop, 30, 'no copy is left over', () => servers.every(({ images }) => images.list().length <= 1))
    const { primary, standby } = shop
    shop.client.allowsTwoWriters = false
    primary.setCable(false)
    await expectServedBy(shop, standby, 240, 'the mirror takes over')
  },
})
