import { StoreError } from '../../mesh/store/store.ts'
import { type AdminHandlers, AdminRefusal } from '../framework/admin-rpc.ts'
import type { OpenCluster } from './cluster.ts'
import type { Mesh } from './mesh.ts'

/** Both in ISO 8601. */
export interface ClusterTimes {
  cluster: string
  /** What the machines' clocks agree on. */
  clocks: string
}

const shown = (ms: number): string => new Date(ms).toISOString()

/** What root of this machine may ask about cluster time. */
export function timeHandlers({ mesh, cluster }: { mesh: Mesh; cluster: OpenCluster }): AdminHandlers {
  const { consensus } = mesh
  return {
    'time-show': async (): Promise<ClusterTimes> => ({
      cluster: shown(consensus.clock.nowMs()),
      clocks: shown(consensus.clock.agreedMs()),
    }),
    'time-correct': async (): Promise<ClusterTimes> => {
      const { leader, role } = consensus.leadership
      if (role !== 'leader') {
        const name = leader === null ? undefined : cluster.membership.member(leader)?.name
        throw new AdminRefusal(
          name ? `${name} leads the cluster: run this there` : 'nobody leads the cluster: try again',
        )
      }
      try {
        const { fromMs, toMs } = await consensus.setTimeBack()
        return { cluster: shown(fromMs), clocks: shown(toMs) }
      } catch (error) {
        throw error instanceof StoreError ? new AdminRefusal(error.message) : error
      }
    },
  }
}
