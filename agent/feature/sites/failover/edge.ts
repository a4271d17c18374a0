import type { Started } from '../../../framework/feature.ts'
import { NeighbourWatch } from './neighbour-watch.ts'
import { type NeighbourSources, watchNeighbours } from './neighbours.ts'

/** An edge node watches only other edge nodes, because nobody would believe its report about a full peer. */
export async function start(node: NeighbourSources): Promise<Started> {
  const { stop, warnings } = await watchNeighbours(node, [new NeighbourWatch('edge')])
  return { stop, warnings }
}
