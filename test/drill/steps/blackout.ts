import type { Step } from '../contracts.ts'

/** All servers lose power, and return at different times. */
export const step: Step = {
  minServers: 2,
  async run(world, { random }) {
    await Promise.all(
      world.present.map((one) =>
        world.withMachine(random, [one], async (machine) => {
          await machine.powerOff()
          await world.sleep(random.below(30_000))
          await machine.boot()
        }),
      ),
    )
  },
}
