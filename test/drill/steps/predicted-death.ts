import type { Step } from '../contracts.ts'
import { observeDeath, predict } from '../prediction/observe.ts'

/** After `skein site check`, a server of the connected site dies. */
export const step: Step = {
  needs: 'binding',
  runsAlone: true,
  run: async (world, { random }) => observeDeath(world, random, await predict(world), 'death'),
}
