/** Hosts that are too busy or too full to run their agent or their guard. */
import type { Scene } from '../scene.ts'
import type { Server } from '../server.ts'
import { guarded, withoutRouter } from './situation.ts'

async function starve(server: Server, seconds: number): Promise<void> {
  const guard = server.guard.files.stored.guard!
  guard.isStalled = true
  server.setStalled(true)
  await server.world.wait(seconds * 1000)
  guard.resume()
  server.setStalled(false)
}

export const overload: Record<string, Scene> = {
  'short-stalls': {
    result: 'continues',
    shapes: withoutRouter,
    async act({ shop }) {
      const { random } = shop.world
      for (let round = 0; round < 6; round++) {
        await Promise.all(shop.servers.map((server) => random.chance(0.6) && starve(server, random.integer(3, 7))))
        await shop.wait(2, 8)
      }
    },
  },
  /** Virtual machines on one host. Each sees the other's long silence when it runs again. */
  'common-stall': {
    result: { copied: 'continues' },
    shapes: guarded,
    async act({ shop }) {
      for (const server of shop.servers) server.watchdog = 'none'
      await shop.wait(2)
      const seconds = shop.world.random.integer(10, 30)
      await Promise.all(shop.servers.map((server) => starve(server, seconds)))
    },
  },
  'starved-standby': {
    result: 'continues',
    shapes: withoutRouter,
    act: ({ shop, standby }) => starve(standby, shop.world.random.integer(10, 40)),
  },
}
