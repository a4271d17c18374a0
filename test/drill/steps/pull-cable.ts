import type { Step } from '../contracts.ts'

/** A server keeps running without its network, so it looks dead to its neighbours. */
export const step: Step = {
  minServers: 2,
  run: (world, { random, hold }) => world.withMachine(random, world.present, (machine) => machine.unplugged(hold)),
}
