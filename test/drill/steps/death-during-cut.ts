import type { Step } from '../contracts.ts'
import { followTakeoverAdvice } from '../repair/takeover.ts'

/** A server of the cut-off site loses power for longer than a failover takes. It returns before or after the line. */
export const step: Step = {
  needs: 'binding',
  run: (world, { random, hold }) =>
    world.withMachine(random, world.bound!.servers, async (machine) => {
      await world.cutOff(machine.site, async () => {
        await hold()
        await machine.powerOff()
        await world.sleep(60_000)
        await followTakeoverAdvice(world)
        if (random.chance(0.5)) await machine.boot()
        await hold()
      })
      if (!machine.isOn) await hold().then(() => machine.boot())
    }),
}
