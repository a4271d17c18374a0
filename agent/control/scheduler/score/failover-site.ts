import { siteOf, verdictOf } from '../../../../api/object/site.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { creationTimeMs, isFailedOver, verdictTimeMs } from '../../object/failed-over.ts'
import { controllerOf } from '../../object/meta.ts'
import { isActive } from '../../object/pod.ts'
import type { NodeInfo } from '../model/node-info.ts'
import { maxScore, type Score } from './score.ts'

/** Prefers a dead node's site until the ReplicaSet has replaced there what it lost. The weight outweighs spreading. */
export const failoverSite: Score = {
  name: 'FailoverSite',
  weight: 3,
  scores({ pod }, nodes, snapshot) {
    const owner = controllerOf(pod)?.uid
    if (owner === undefined) return undefined
    const dead = snapshot.nodes.filter(({ node }) => verdictOf(node) === 'dead' && siteOf(node) !== undefined)
    const siblingsOn = (infos: readonly NodeInfo[]): Pod[] =>
      infos
        .flatMap(({ pods }) => [...pods.values()].map(({ pod }) => pod))
        .filter((one) => controllerOf(one)?.uid === owner)
    const shortSites = new Set<string | undefined>()
    for (const [site, infos] of Map.groupBy(dead, ({ node }) => siteOf(node))) {
      const sinceMs = Math.min(...infos.map(({ node }) => verdictTimeMs(node) ?? 0))
      const siblings = siblingsOn(snapshot.nodes.filter(({ node }) => siteOf(node) === site))
      const replacements = siblings.filter((one) => isActive(one) && creationTimeMs(one) >= sinceMs)
      if (replacements.length < siblings.filter(isFailedOver).length) shortSites.add(site)
    }
    return shortSites.size === 0 ? undefined : nodes.map(({ node }) => (shortSites.has(siteOf(node)) ? maxScore : 0))
  },
}
