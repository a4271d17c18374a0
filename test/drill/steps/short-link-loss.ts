import type { Step } from '../contracts.ts'

/** A server loses its link for 1 to 10 s, as when a switch restarts or a bond fails over. */
export const step: Step = {
  minServers: 2,
  run: (world, { random }) =>
    world.withMachine(random, world.present, (machine) =>
      machine.unplugged(() => world.sleep(random.integer(1000, 10_000)), { isBrief: true }),
    ),
}
