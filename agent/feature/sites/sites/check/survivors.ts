/** What a failure does to workloads whose own node keeps running. Pure. */

import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { boundSiteOf, siteOf } from '../../../../../api/object/site.ts'
import type { CronJob } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { reactionMs } from '../../../../control/object/failover-timing.ts'
import { controllerOf, keyFor, keyOf, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { matchesNodeAffinity } from '../../../../control/object/node-selector.ts'
import { guardReasons } from '../../fencing/index.ts'
import { controllerObstacle, quorumObstacle, usesSiteLog, withoutSurvivors } from './authority.ts'
import { type ClusterFacts, nodeNamed, storageOf } from './facts.ts'
import { isResetFor } from './fence-time.ts'
import { type Outcome, stops } from './prediction.ts'
import { isReady } from './readiness.ts'
import { recoversAfter } from './replacement.ts'
import type { Scenario } from './scenario.ts'
import { isWaived } from './waiver.ts'

export function survivorOutcome(pod: Pod, scenario: Scenario): Outcome {
  const { facts, failure } = scenario
  const namespace = namespaceOf(pod)
  const volumes = storageOf(pod, facts).flatMap(({ volume }) => volume ?? [])
  const storage = (name: string) => {
    const found = facts.storage.get(keyFor(namespace, name))
    return { ...found, staysHere: found?.volume && isWaived(found.volume, scenario) }
  }
  const isGuarded =
    usesSiteLog(namespace, scenario) &&
    !isEdgeNode(nodeNamed(facts, pod.spec?.nodeName)) &&
    guardReasons(pod, storage, cronJobOf(pod, facts))
  const frozen = isResetFor(pod, scenario)
    ? quorumObstacle(namespace, scenario, 'its pods are frozen, and their server is reset')
    : isGuarded && quorumObstacle(namespace, scenario, 'its pods are frozen')
  if (frozen) return frozen
  const paused = volumes.filter(({ status: { mirror } }) => mirror?.state === 'current' && mirror.peer === failure.node)
  if (paused.length === 0) return { outcome: 'continues' }
  const needsQuorum = paused.some((volume) => !isWaived(volume, scenario))
  const held = needsQuorum && quorumObstacle(namespace, scenario, 'its mirrored volume accepts no writes')
  return held || { ...recoversAfter(reactionMs), lossSeconds: 0 }
}

/** The facts have no Jobs, but a Job's name is that of its CronJob and a number. */
function cronJobOf(pod: Pod, { cronJobs }: ClusterFacts): CronJob | undefined {
  const owner = controllerOf(pod)
  const name = owner?.kind === 'Job' ? /^(.+)-\d{8}$/.exec(owner.name)?.[1] : undefined
  return cronJobs.find((one) => nameOf(one) === name && namespaceOf(one) === namespaceOf(pod))
}

/** Leader election libraries begin the holder's identity with the pod's name. */
export function leaseObstacle(pod: Pod, { facts, hasClusterQuorum }: Scenario): Outcome | undefined {
  if (hasClusterQuorum) return undefined
  const lease = facts.leases.find(
    (one) =>
      one.spec?.holderIdentity?.split(/_|-external-/)[0] === nameOf(pod) &&
      [namespaceOf(pod), 'kube-system'].includes(namespaceOf(one)),
  )
  return lease && stops('lease', `it cannot renew the Lease ${keyOf(lease)} without the cluster's quorum`)
}

export const podOf = ({ metadata, spec }: CronJob): Pod => ({ metadata, spec: spec?.jobTemplate.spec?.template.spec })

/** The active CronJobs that can run nowhere else, or whose namespace has pods only in the site. */
export function cronJobsOf(site: string, facts: ClusterFacts): CronJob[] {
  const isOnlyHere = (sites: (string | undefined)[]): boolean => sites.length > 0 && sites.every((one) => one === site)
  return facts.cronJobs.filter((cronJob) => {
    if (cronJob.spec?.suspend) return false
    const bound = boundSiteOf(facts.namespaces.get(namespaceOf(cronJob)))
    if (bound) return bound === site
    const allowed = facts.nodes.filter((node) => matchesNodeAffinity(podOf(cronJob), node)).map(siteOf)
    if (!allowed.includes(site)) return false
    const pods = facts.pods.filter((pod) => namespaceOf(pod) === namespaceOf(cronJob))
    return isOnlyHere(allowed) || isOnlyHere(pods.map(({ spec }) => siteOf(nodeNamed(facts, spec?.nodeName))))
  })
}

export function cronJobOutcome(cronJob: CronJob, scenario: Scenario): Outcome {
  const [namespace, pod] = [namespaceOf(cronJob), podOf(cronJob)]
  const { survivors, failure, facts } = scenario
  if (!facts.nodes.some((node) => siteOf(node) === scenario.site && isReady(node)))
    return { outcome: 'unknown', code: 'not-ready', reason: 'no node of the site is ready now' }
  if (survivors.length === 0) return withoutSurvivors(scenario)
  const obstacle =
    quorumObstacle(namespace, scenario, 'it starts no Jobs in the site') ?? controllerObstacle(namespace, scenario)
  if (obstacle) return obstacle
  if (!survivors.some((node) => matchesNodeAffinity(pod, node)))
    return stops('no-matching-node', 'its node selector matches no remaining node of the site')
  if (failure.node && storageOf(pod, facts).length > 0) return { outcome: 'unknown', reason: 'its Jobs need a PVC' }
  return { outcome: 'continues' }
}
