import type { Step } from '../contracts.ts'

/** An agent stops or crashes, while its pods keep running. */
export const step: Step = {
  async run(world, { random }) {
    return world.withMachine(random, world.present, async (machine) => {
      const signal = random.pick(['SIGTERM', 'SIGKILL'] as const)
      world.log(`the agent of ${machine.name} gets ${signal}`)
      await machine.server.end(signal)
    })
  },
}
