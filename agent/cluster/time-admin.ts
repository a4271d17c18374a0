import type { Mesh } from '../../mesh/node/index.ts'
import { StoreError } from '../../mesh/store/store.ts'
import { type AdminHandler, AdminRefusal, handle } from '../framework/admin-rpc.ts'
import type { OpenCluster } from './cluster.ts'
import { correctTimeCall, showTimeCall } from './rpc.ts'

const shown = (ms: number): string => new Date(ms).toISOString()

/** Serves `skein time`. */
export function timeHandlers({ mesh, cluster }: { mesh: Mesh; cluster: OpenCluster }): AdminHandler[] {
  const { consensus } = mesh
  return [
    handle(showTimeCall, () => ({
      cluster: shown(consensus.clock.nowMs()),
      clocks: shown(consensus.clock.agreedMs()),
    })),
    handle(correctTimeCall, async () => {
      const { leader, role } = consensus.leadership
      if (role !== 'leader') {
        const name = leader === null ? undefined : cluster.membership.member(leader)?.name
        throw new AdminRefusal(
          name
            ? `${name} is the leader: run this command there, or add --node ${name}`
            : 'the cluster has no leader: try again',
        )
      }
      try {
        const { fromMs, toMs } = await consensus.setTimeBack()
        return { cluster: shown(fromMs), clocks: shown(toMs) }
      } catch (error) {
        throw error instanceof StoreError ? new AdminRefusal(error.message) : error
      }
    }),
  ]
}
