/** Runs the failover decision for a death that has not happened. Pure. */

import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { nodesOf } from '../control/node-view.ts'
import { failOver, failoverDueInMs, type Hold, holdOnSet } from '../decision/failover.ts'
import type { HolderReport } from '../decision/holder-report.ts'

export interface ReportedVolume extends ReplicatedVolume {
  /** Of the replicas that responded. */
  reports: readonly HolderReport[]
}

/** `delayMs` counts from the verdict `dead`. With `isStale`, it includes a wait for the primary's return. */
export type FailoverForecast =
  { to: string; delayMs: number; lossSeconds: number; isStale: boolean } | { refusal: string; hold?: Hold['code'] }

/**
 * @param set the volumes of one pod
 * @param candidates the nodes that survive and may run the pod
 */
export function forecastFailover(
  set: readonly ReportedVolume[],
  dead: Node,
  candidates: readonly Node[],
  nowMs: number,
): FailoverForecast {
  const nodes = nodesOf([dead, ...candidates], nowMs)
  // The replicas stay in contact with the primary until it dies.
  for (const node of nodes.values()) node.forMs = Number.POSITIVE_INFINITY
  const primary = Object.assign(nodes.get(nameOf(dead))!, { health: 'dead' as const, forMs: 0 })
  const hold = holdOnSet(set, primary)
  if (hold) return { refusal: hold.reason, hold: hold.code }
  const delayMs = failoverDueInMs(set, primary)!
  primary.forMs = delayMs
  const members = set.map((volume) => ({
    ...volume,
    reports: volume.reports
      .filter(({ node }) => nodes.has(node))
      .map((report) => ({
        ...report,
        // The death may come at the worst moment of the interval.
        lagSeconds:
          report.currentAgoMs === undefined
            ? report.lagSeconds
            : Math.max(volume.spec.policy.everySeconds, Math.ceil(report.currentAgoMs / 1000)),
        // The caller judges the third vote.
        mirror: report.mirror && { ...report.mirror, hasWaived: false },
        currentAgoMs: undefined,
        bootWaitMs: undefined,
        primarySilentMs: delayMs,
        primaryQuietMs: delayMs,
      })),
  }))
  const result = failOver(members, nodes, nowMs + delayMs) ?? { refusal: 'its primary is on another node' }
  if ('refusal' in result) return result
  const losses = result.promoted.map(({ loss }, index) =>
    loss.kind === 'since-copy' ? (loss.lagSeconds ?? set[index]!.spec.policy.maxLossSeconds) : 0,
  )
  const waitMs = Math.max(0, ...result.waits.map(({ ms }) => ms))
  return { to: result.to, delayMs: delayMs + waitMs, lossSeconds: Math.max(...losses), isStale: waitMs > 0 }
}
