import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import type { SimulatedCluster } from '../../../../control/test/cluster.ts'
import type { Context } from '../rollout/context.ts'
import { healthy } from './stand-in.ts'

/** Three voters, of which node-2 leads. */
export function simulatedContext({ client, api }: SimulatedCluster, index: number): Context {
  return {
    self: `node-${index}`,
    client,
    logGeneration: 0,
    view: api.registry.view(),
    members: () =>
      [0, 1, 2].map((each) => ({ name: `node-${each}`, role: each === 2 ? 'leader' : 'voter', isLinked: true })),
    health: async () => healthy,
    nowMs: Date.now,
    log: silentLogger,
  }
}
