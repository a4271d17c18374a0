import type { Step } from '../contracts.ts'

/** A server of the bound site is unplugged. It returns just before, during or after the failover. */
export const step: Step = {
  needs: 'binding',
  run: (world, { random }) =>
    world.withMachine(random, world.bound!.servers, (machine) =>
      machine.unplugged(() => world.sleep(random.integer(8000, 45_000))),
    ),
}
