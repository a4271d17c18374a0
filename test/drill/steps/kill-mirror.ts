import { killMirror } from '../../lab/faults/server.ts'
import { type Step, skipped } from '../contracts.ts'

/** A server's mirror process is killed. The agent must start it again, and mount its volumes anew or let them fail over. */
export const step: Step = {
  needs: 'binding',
  run: (world, { random }) =>
    world.withMachine(random, world.bound!.servers, async ({ name, server }) => {
      if (!(await killMirror(server))) return skipped
      return world.log(`the mirror process of ${name} is killed`)
    }),
}
