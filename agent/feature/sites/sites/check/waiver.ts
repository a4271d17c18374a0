/** Where a mirror gives up its automatic failover, so that its primary can continue without quorum. Pure. */
import { hasWaivedFailover, type ReportedVolume } from '../../../data/volumes/index.ts'
import { quorumObstacle } from './authority.ts'
import { type Outcome, stops } from './prediction.ts'
import { Scenario } from './scenario.ts'

/** The standby reports its present waiver. During a cut, it gives one if its own death would end the quorum. */
export function isWaived(volume: ReportedVolume, { site, failure, facts, isCut }: Scenario): boolean {
  const { mirror } = volume.status
  if (mirror?.state !== 'current' || !failure.node) return false
  if (!isCut) return hasWaivedFailover(volume, volume.reports)
  const withoutStandby = new Scenario(site, { ...failure, node: mirror.peer }, facts)
  return quorumObstacle(volume.spec.claim.namespace, withoutStandby, '') !== undefined
}

/** For the death of the volumes' primary. */
export function waiverObstacle(volumes: readonly ReportedVolume[], scenario: Scenario): Outcome | undefined {
  const waived = volumes.find((volume) => isWaived(volume, scenario))
  return waived && stops('no-third-vote', `the PVC ${waived.spec.claim.name} does not fail over without a third vote`)
}
