/** Nodes of a release without `skein upgrade` never report, so other nodes have to recognise them. */

import type { NodeFacts } from '../plan/order.ts'
import type { Context } from './context.ts'

export const oldNodeReport = { phase: 'Manual', message: 'its release has no "skein upgrade"' } as const

export async function findOldNodes({ self, isTooOld }: Context, nodes: readonly NodeFacts[]): Promise<NodeFacts[]> {
  const silent = nodes.filter(({ name, isOnline, isEdge, phase }) => name !== self && isOnline && !isEdge && !phase)
  const areOld = await Promise.all(silent.map(({ name }) => isTooOld?.(name)))
  return silent.filter((_, index) => areOld[index])
}
