/** Whether and when the pod of a dead node gets a replacement. Pure. */

import { hasCapability, lackText } from '../../../../../api/object/capabilities.ts'
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { isAutonomous, verdictAnnotation } from '../../../../../api/object/site.ts'
import { holdersOf, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { planEviction } from '../../../../control/controller/node/eviction-plan.ts'
import { gracePeriodMs } from '../../../../control/controller/node/lifecycle.ts'
import { fencedAfterVerdictMs, hostIsResetAfterMs, reactionMs } from '../../../../control/object/failover-timing.ts'
import { controllerOf, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { matchesNodeAffinity } from '../../../../control/object/node-selector.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { isOnNode } from '../../../../control/object/volume-match.ts'
import { awaitsFence, forecastFailover, type ReportedVolume } from '../../../data/volumes/index.ts'
import { controllerObstacle, quorumObstacle, usesSiteLog, withoutSurvivors } from './authority.ts'
import { nodeNamed, pinsItsNode, unsharedStorageOf, workloadOf } from './facts.ts'
import { fenceObstacle, fenceRecoveryMs, isResetFor } from './fence-time.ts'
import { type Outcome, stops, withoutFailover } from './prediction.ts'
import type { Scenario } from './scenario.ts'
import { waiverObstacle } from './waiver.ts'

/** `candidates` is present if the pod is replaced. The scheduler may still refuse them. */
export type Replacement = Outcome & { candidates?: Node[] }

export const recoversAfter = (ms: number): Outcome => ({ outcome: 'recovers', seconds: Math.ceil(ms / 1000) })

export function replacementOf(pod: Pod, scenario: Scenario): Replacement {
  const { facts, survivors, hasClusterQuorum } = scenario
  const { kind, namespace } = workloadOf(pod, facts)
  if (kind === 'Pod') return stops('no-deployment', 'no controller replaces it')
  if (pinsItsNode(pod, facts)) return stops('no-matching-node', 'its template sets nodeName')
  if (survivors.length === 0) return withoutSurvivors(scenario)
  let candidates = survivors
  const storage = unsharedStorageOf(pod, facts)
  for (const { claim, bound } of storage.filter(({ volume }) => !volume)) {
    candidates = candidates.filter((node) => bound && isOnNode(bound, node))
    if (candidates.length === 0) return stops('pvc', `the PVC ${nameOf(claim)} has no replica`)
  }
  const hasReplicas = storage.some(({ volume }) => volume)
  const obstacle =
    (hasReplicas || kind !== 'Deployment' ? quorumObstacle(namespace, scenario, 'it does not fail over') : undefined) ??
    controllerObstacle(namespace, scenario)
  if (obstacle) return obstacle
  if (!hasClusterQuorum && kind !== 'Deployment' && kind !== 'StatefulSet') {
    if (kind === 'Job') return { outcome: 'unknown', reason: 'a cut-off site continues only the Jobs of CronJobs' }
    return stops('no-deployment', "its controller needs the cluster's quorum")
  }
  if (!hasClusterQuorum) candidates = candidates.filter((node) => hasCapability(node, 'autonomy'))
  const dead = nodeNamed(facts, pod.spec?.nodeName)
  const lack = verdictLack(dead, scenario)
  if (lack && (hasReplicas || kind === 'StatefulSet' || !hasClusterQuorum)) return lack
  const isGuarded = kind === 'StatefulSet' || storage.some(({ volume }) => volume?.spec.mode === 'copied')
  const unfenced = isGuarded && usesSiteLog(namespace, scenario) && fenceObstacle(scenario)
  if (unfenced) return unfenced
  if (hasReplicas) return withVolumes(pod, dead, candidates, scenario)
  if (isResetFor(pod, scenario)) return afterReset(candidates, scenario)
  if (kind !== 'StatefulSet') return evicted(pod, dead, candidates, scenario)
  return usesSiteLog(namespace, scenario) && !isEdgeNode(dead) && claimNamesOf(pod).length === 0
    ? { ...recoversAfter(fenceRecoveryMs(scenario)), candidates }
    : stops('statefulset', 'its pods are not replaced while their node is unreachable')
}

function afterReset(candidates: Node[], scenario: Scenario): Replacement {
  if (!scenario.hasClusterQuorum) return stops('pvc', "its CSI volumes move only with the cluster's quorum")
  return fenceObstacle(scenario) ?? { ...recoversAfter(fenceRecoveryMs(scenario) + hostIsResetAfterMs), candidates }
}

/** Why no neighbour would report this node as dead. */
function verdictLack(dead: Node, { survivors, hasClusterQuorum }: Scenario): Outcome | undefined {
  // Edge nodes report only each other, and only to the cluster's leader.
  const lackAt = (node: Node): string | undefined =>
    isEdgeNode(node) && !(isEdgeNode(dead) && hasClusterQuorum)
      ? `${nameOf(node)} is an edge node`
      : lackText(node, 'failover')
  const lack = lackAt(dead) ?? (survivors.every(lackAt) ? lackAt(survivors[0]!) : undefined)
  return lack ? stops('no-failover', `it gets no fast failover from ${nameOf(dead)}, because ${lack}`) : undefined
}

function withVolumes(pod: Pod, dead: Node, candidates: Node[], scenario: Scenario): Replacement {
  const { facts } = scenario
  const set = unsharedStorageOf(pod, facts).flatMap(({ volume }) => volume ?? [])
  const allowed = candidates.filter((node) => matchesNodeAffinity(pod, node))
  if (allowed.length === 0)
    return stops('no-matching-node', `its node selector matches no neighbour of ${nameOf(dead)}`)
  const waived = waiverObstacle(set, scenario)
  if (waived) return waived
  const forecast = forecastFailover(set, dead, allowed, facts.nowMs)
  if ('refusal' in forecast) {
    const names = set.map(({ spec }) => spec.claim.name).join(', ')
    return withoutFailover(names, forecast)
  }
  let volumesDelayMs = forecast.delayMs
  for (const other of set.some(awaitsFence) ? setsBeside(pod, dead, scenario) : []) {
    const held = forecastFailover(other.set, dead, other.allowed, facts.nowMs)
    if (!('refusal' in held)) volumesDelayMs = Math.max(volumesDelayMs, held.delayMs)
    else if (!held.hold)
      return stops('no-replica', `it fails over only with the PVC ${other.set[0]!.spec.claim.name}: ${held.refusal}`)
  }
  const isFast = facts.failover.isEnabled || facts.namespaces.values().some(isAutonomous)
  const { to, lossSeconds } = forecast
  // An ordinal waits for the fence even if its mirrors do not.
  const isOrdinal = controllerOf(pod)?.kind === 'StatefulSet' && usesSiteLog(namespaceOf(pod), scenario)
  const delayMs = Math.max(volumesDelayMs, isOrdinal ? fencedAfterVerdictMs : 0)
  const waitsOnlyForFence = delayMs === fencedAfterVerdictMs && set.every(siteOwnerOf)
  const hasOnlyMirrors = !set.some(awaitsFence) && set.length === claimNamesOf(pod).length
  const verdictMs = isFast ? reactionMs : gracePeriodMs
  return {
    ...(forecast.isStale &&
      !facts.acceptsStaleCopies && { code: 'no-replica', reason: `the copy on ${to} is ${lossSeconds} s behind` }),
    ...recoversAfter(waitsOnlyForFence ? fenceRecoveryMs(scenario, hasOnlyMirrors, verdictMs) : verdictMs + delayMs),
    lossSeconds,
    candidates: [nodeNamed(facts, to)],
  }
}

/** The volumes of the namespace's other pods that fail over in the same commit, and the nodes that they could go to. */
function setsBeside(
  pod: Pod,
  dead: Node,
  { facts, survivors }: Scenario,
): { set: ReportedVolume[]; allowed: Node[] }[] {
  return facts.pods
    .filter(
      (other) =>
        nameOf(other) !== nameOf(pod) &&
        namespaceOf(other) === namespaceOf(pod) &&
        other.spec?.nodeName === nameOf(dead),
    )
    .flatMap((other) => {
      const storage = unsharedStorageOf(other, facts)
      const set = storage.flatMap(({ volume }) => volume ?? [])
      const allowed = survivors.filter(
        (node) =>
          matchesNodeAffinity(other, node) &&
          storage.every(({ volume, bound }) =>
            volume ? holdersOf(volume.status).includes(nameOf(node)) : bound && isOnNode(bound, node),
          ),
      )
      return set.some(awaitsFence) && allowed.length > 0 ? { set, allowed } : []
    })
}

function evicted(pod: Pod, dead: Node, candidates: Node[], scenario: Scenario): Replacement {
  const { facts } = scenario
  const lack = verdictLack(dead, scenario)
  const node: Node = {
    metadata: { name: nameOf(dead), annotations: lack ? {} : { [verdictAnnotation]: 'dead' } },
    spec: { taints: [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }] },
    status: { conditions: [{ type: 'Ready', status: 'Unknown' }] },
  }
  const rules = {
    isAutonomous: isAutonomous(facts.namespaces.get(namespaceOf(pod))),
    settings: facts.failover,
    isLone: false,
  }
  const replicaSet = facts.replicaSets.get(controllerOf(pod)!.uid)
  const eviction = planEviction({ pod, replicaSet, node, ...rules }, facts.nowMs)
  const tolerated = stops('toleration', 'its pods stay on an unreachable node for as long as they tolerate that')
  if (!eviction) return tolerated
  const isFast = !lack && (rules.isAutonomous || rules.settings.isEnabled)
  const waitMs = eviction.dueMs - facts.nowMs
  const delay = (): Outcome | undefined => {
    if (!isFast) return lack ?? stops('failover-disabled', 'its pods are replaced only after their toleration')
    if (waitMs === 0) return undefined
    if (claimNamesOf(pod).length > 0) return stops('pvc', `it uses the PVC ${claimNamesOf(pod).join(', ')}`)
    return workloadOf(pod, facts).kind === 'Deployment'
      ? tolerated
      : stops('no-deployment', 'fast failover applies only to Deployments')
  }
  return { ...delay(), ...recoversAfter((isFast ? reactionMs : gracePeriodMs) + waitMs), candidates }
}
