import { siteOf } from '../../../../api/object/site.ts'
import { replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { nodes, persistentvolumes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import { knownVoters } from '../../../cluster/known-peers.ts'
import type { Mesh } from '../../../cluster/mesh.ts'
import { type ClusterObjects, impactOf } from './incident/impact.ts'
import type { ClusterFacts } from './incident/observation.ts'

/** Reads this node's own copy of the state, so it needs no quorum and sends nothing. */
export function clusterFacts(view: ClusterView, mesh: Mesh, membership: Membership): ClusterFacts {
  /** Shared by all causes of one evaluation. */
  let objects: ClusterObjects | undefined
  return {
    nodes() {
      const voters = knownVoters(mesh.links.self, mesh.consensus.status.configuration, mesh.remembered)
      const { gone } = membership
      return membership.nodes.map(({ key, name, role }) => {
        const node = view.get(nodes, '', name)?.object
        const version = /"version":"([\w.+-]{1,64})"/.exec(node?.metadata?.annotations?.['skein.local/host'] ?? '')?.[1]
        const [isVoter, isGone] = [voters.includes(key), gone.includes(key)]
        return { name, site: siteOf(node), version, isVoter, isGone, isEdge: role === 'edge' }
      })
    },
    impact(failed, options) {
      objects ??= {
        pods: view.list(pods),
        volumes: view.list(replicatedVolumes).filter(({ status }) => status),
        persistentVolumes: view.list(persistentvolumes),
      } as unknown as ClusterObjects
      queueMicrotask(() => {
        objects = undefined
      })
      return impactOf(objects, failed, options)
    },
  }
}
