/** Whether anybody can still decide about a workload after a failure. Each obstacle is an outcome `stops`. Pure. */
import { lackText } from '../../../../../api/object/capabilities.ts'
import { boundSiteOf, isAutonomous, siteOf } from '../../../../../api/object/site.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { type Outcome, stops } from './prediction.ts'
import type { Scenario } from './scenario.ts'

/** A bound namespace behaves like an autonomous one while its site has no log. */
export function usesSiteLog(namespace: string, { facts, site, hasSiteQuorum }: Scenario): boolean {
  return boundSiteOf(facts.namespaces.get(namespace)) === site && hasSiteQuorum !== undefined
}

/** Controllers run on the cluster's leader, or else on the site's branch. */
export function controllerObstacle(namespace: string, scenario: Scenario): Outcome | undefined {
  const { facts, failure, survivors, isCut, hasClusterQuorum } = scenario
  if (hasClusterQuorum) return undefined
  if (!isAutonomous(facts.namespaces.get(namespace)))
    return isCut
      ? stops('not-autonomous', 'no pod is replaced while the site is cut off')
      : stops('single-voter', `no pod is replaced, because the cluster has no quorum without ${failure.node}`)
  const lacks = survivors.map((node) => lackText(node, 'autonomy'))
  return lacks.every(Boolean)
    ? stops('no-autonomy', `no pod is created, because ${lacks[0] ?? 'no node is left'}`)
    : undefined
}

/**
 * For the decisions that a branch cannot make.
 *
 * @param consequence a clause, such as "it starts no Jobs"
 */
export function quorumObstacle(namespace: string, scenario: Scenario, consequence: string): Outcome | undefined {
  const { facts, failure, site, hasSiteQuorum, hasClusterQuorum } = scenario
  if (usesSiteLog(namespace, scenario))
    return hasSiteQuorum
      ? undefined
      : stops(
          'no-third-vote',
          `${consequence}, because the site has no quorum${failure.node ? ` without ${failure.node}` : ''}`,
        )
  if (hasClusterQuorum) return undefined
  const reason = `${consequence} without the cluster's quorum`
  if (boundSiteOf(facts.namespaces.get(namespace)) !== site) return stops('not-bound', reason)
  return controllerObstacle(namespace, scenario) ?? stops('no-site-log', reason)
}

export function withoutSurvivors({ facts, site, failure }: Scenario): Outcome {
  const absent = facts.nodes.find((node) => siteOf(node) === site && nameOf(node) !== failure.node)
  return absent
    ? stops('not-ready', `no neighbour can take over, because ${nameOf(absent)} is not ready`)
    : stops('single-node', 'no neighbour can take over')
}
