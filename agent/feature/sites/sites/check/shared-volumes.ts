/** What a failure does to a pod through its shared volumes, wherever the pod itself runs. Pure. */
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { reactionMs } from '../../../../control/object/failover-timing.ts'
import { namespaceOf } from '../../../../control/object/meta.ts'
import { forecastFailover, type ReportedVolume } from '../../../data/volumes/index.ts'
import { controllerObstacle, quorumObstacle, usesSiteLog, withoutSurvivors } from './authority.ts'
import { type ClusterFacts, nodeNamed, storageOf } from './facts.ts'
import { fenceObstacle } from './fence-time.ts'
import { type Outcome, withoutFailover } from './prediction.ts'
import { recoversAfter } from './replacement.ts'
import type { Scenario } from './scenario.ts'
import { isWaived, waiverObstacle } from './waiver.ts'

/** The new file server's start, and its wait for the locks of the dead server's pods. */
const serverStartMs = 25_000

export const sharesOf = (pod: Pod, facts: ClusterFacts): ReportedVolume[] =>
  storageOf(pod, facts).flatMap(({ volume }) => (volume?.spec.share ? volume : []))

export function shareOutcomes(pod: Pod, scenario: Scenario): Outcome[] {
  const { facts, failure, survivors } = scenario
  const namespace = namespaceOf(pod)
  return sharesOf(pod, facts).flatMap((volume): Outcome | [] => {
    const { claim, mode, policy } = volume.spec
    const isGuarded = mode === 'copied' && policy.failover === 'auto' && usesSiteLog(namespace, scenario)
    if (volume.status.primary !== failure.node)
      return (
        (isGuarded &&
          !isWaived(volume, scenario) &&
          quorumObstacle(namespace, scenario, `the PVC ${claim.name} is frozen`)) ||
        []
      )
    if (survivors.length === 0) return withoutSurvivors(scenario)
    const obstacle =
      quorumObstacle(namespace, scenario, `the PVC ${claim.name} does not fail over`) ??
      controllerObstacle(namespace, scenario) ??
      waiverObstacle([volume], scenario) ??
      (isGuarded ? fenceObstacle(scenario) : undefined)
    if (obstacle) return obstacle
    const forecast = forecastFailover([volume], nodeNamed(facts, failure.node), survivors, facts.nowMs)
    if ('refusal' in forecast) return withoutFailover(claim.name, forecast)
    const { to, delayMs, lossSeconds, isStale } = forecast
    return {
      ...(isStale &&
        !facts.acceptsStaleCopies && { code: 'no-replica', reason: `the copy on ${to} is ${lossSeconds} s behind` }),
      ...recoversAfter(reactionMs + delayMs + serverStartMs),
      lossSeconds,
    }
  })
}

/** The pod as its replacement is decided: a shared volume with automatic failover ties it to no node. */
export function withoutShares(pod: Pod, facts: ClusterFacts): Pod {
  const free = sharesOf(pod, facts).flatMap(({ spec }) => (spec.policy.failover === 'auto' ? spec.claim.name : []))
  if (free.length === 0) return pod
  const volumes = pod.spec!.volumes!.filter(({ persistentVolumeClaim: use }) => !free.includes(use?.claimName ?? ''))
  return { ...pod, spec: { ...pod.spec!, volumes } }
}
