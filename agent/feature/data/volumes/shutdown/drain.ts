import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { nodesOf } from '../control/node-view.ts'
import { drainTarget } from '../decision/move.ts'
import type { HolderContext } from '../holder/plugin.ts'
import { namesClaimOf } from './plan.ts'

/** A handover that has not begun by then waits for something else, such as a pod that cannot be scheduled. */
const handoverStartMs = 60_000
const checkMs = 100

/** `kubectl drain` waits until the evicted pods are gone, so a pod on a cordoned node stays until its volumes have moved. */
export async function untilDrained(context: HolderContext, pod: Pod): Promise<void> {
  const { node, nodeName } = context
  const startMs = performance.now()
  const isLeaving = (): boolean =>
    context.allHeld().some(({ volume }) => {
      const { status } = volume
      if (status.primary !== nodeName || status.trashedAt || !namesClaimOf(pod, volume)) return false
      const isUsed = volume.spec.share
        ? context.shareClients?.().some((other) => namesClaimOf(other, volume))
        : node.replicatedUsers.isUsed(nameOf(volume))
      if (isUsed) return false
      const all = nodesOf(node.localApi.registry.view().list(nodes) as Node[], 0)
      if (!all.get(nodeName)?.isCordoned || status.handover?.shutdownOf) return false
      return Boolean(status.handover || (drainTarget(status, all) && performance.now() - startMs < handoverStartMs))
    })
  while (isLeaving()) await Bun.sleep(checkMs)
}
