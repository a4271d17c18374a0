import { siteOf, verdictOf } from '../../../../api/object/site.ts'
import { type Site, sites } from '../../../../api/object/site-kind.ts'
import { replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { nodes, persistentvolumes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import { anyRole, type LinkStatus } from '../../../../mesh/link/links.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import { knownVoters } from '../../../../mesh/node/known-peers.ts'
import { verdictTimeMs } from '../../../control/object/failed-over.ts'
import { roundMs, silentRounds } from '../../../control/object/failover-timing.ts'
import { fenceMarkOf } from '../../../control/object/fencing.ts'
import { type ClusterObjects, impactOf } from './incident/impact.ts'
import type { ClusterFacts, NodeFact, Sighting } from './incident/observation.ts'

/** What failover and fencing observe on the local network. */
export interface LocalSigns {
  neighbours: { quietMs(node: string): number | undefined }
  hearsGuardOf(node: string): boolean
}

/** Reads this node's own copy of the state, so it needs no quorum and sends nothing. */
export function clusterFacts(view: ClusterView, mesh: Mesh, membership: Membership, signs: LocalSigns): ClusterFacts {
  /** Shared by all causes of one evaluation. */
  let objects: ClusterObjects | undefined
  return {
    nodes() {
      const voters = knownVoters(mesh.links.self, mesh.consensus.status.configuration, mesh.remembered)
      const { gone } = membership
      const links = new Map(mesh.links.status(anyRole).map((link) => [link.peer, link]))
      const oldest = membership.members.toSorted((a, b) => a.number - b.number)[0]
      const home =
        (view.list(sites) as Site[]).find(({ spec }) => spec?.home)?.metadata?.name ??
        siteOf(oldest && view.get(nodes, '', oldest.name)?.object)
      return membership.nodes.map(({ key, name, role }) => {
        const node = view.get(nodes, '', name)?.object
        const version = /"version":"([\w.+-]{1,64})"/.exec(node?.metadata?.annotations?.['skein.local/host'] ?? '')?.[1]
        const [isVoter, isGone] = [voters.includes(key), gone.includes(key)]
        const [site, isEdge] = [siteOf(node), role === 'edge']
        const link = key === mesh.links.self ? 'open' : linkState(links.get(key), isEdge, isGone)
        const conditions = conditionsOf((node ?? {}) as Node, links.get(key))
        return {
          name,
          site,
          version,
          isVoter,
          isGone,
          isEdge,
          link,
          isInHomeSite: site !== undefined && site === home,
          ...conditions,
        }
      })
    },
    sightings: () =>
      mesh.links.status().flatMap(({ peer, state, sinceMs }): Sighting[] => {
        const [node, by] = [mesh.nameOf(peer), mesh.nameOf(mesh.links.self)]
        if (state === 'connected' || !node || !by) return []
        const sign = signOf(node, signs)
        return sign ? [{ node, by, sign, sinceMs }] : []
      }),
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

function signOf(node: string, { neighbours, hearsGuardOf }: LocalSigns): Sighting['sign'] | undefined {
  if (hearsGuardOf(node)) return 'guard'
  const quietMs = neighbours.quietMs(node)
  if (quietMs === 0) return 'arp'
  return quietMs !== undefined && quietMs >= (silentRounds.peer - 1) * roundMs ? 'none' : undefined
}

function linkState(link: LinkStatus | undefined, isEdge: boolean, isGone: boolean): NodeFact['link'] {
  // An edge node may be connected to another peer.
  if (isEdge) return isGone ? 'down' : 'idle'
  if (link?.state !== 'connected') return 'down'
  return link.isIdle ? 'idle' : 'open'
}

function conditionsOf(node: Node, link: LinkStatus | undefined): Partial<NodeFact> {
  const ready = node.status?.conditions?.find(({ type }) => type === 'Ready')
  const changedMs = Date.parse(ready?.lastTransitionTime ?? '') || undefined
  const hasNoStatus = ready === undefined || ready.status === 'Unknown'
  // The link's time is more exact, but only the condition survives a restart of this agent.
  const silences = [
    link?.state === 'connecting' ? link.sinceMs : undefined,
    hasNoStatus ? changedMs : undefined,
  ].filter((ms) => ms !== undefined)
  return {
    verdict: verdictOf(node),
    verdictMs: verdictTimeMs(node),
    isFenced: fenceMarkOf(node) !== undefined,
    hasFailedDisk: fenceMarkOf(node)?.hasFailedDisk,
    hasNoStatus,
    readySinceMs: hasNoStatus ? undefined : changedMs,
    silentSinceMs: silences.length > 0 ? Math.min(...silences) : undefined,
  }
}
