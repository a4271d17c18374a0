/** Where a mirror gives up its automatic failover, so that its primary can continue without quorum. Pure. */
import { hasWaivedFailover, type ReportedVolume } from '../../../data/volumes/index.ts'
import { quorumObstacle } from './authority.ts'
import { type Outcome, stops } from './prediction.ts'
import { Scenario } from './scenario.ts'

/** The standby waives its failover if its own death would end the quorum. It cannot know that the witness runs on its own host. */
export function isWaived(volume: ReportedVolume, { site, failure, facts, assumesVote }: Scenario): boolean {
  const { mirror } = volume.status
  if (mirror?.state !== 'current' || !failure.node || assumesVote) return false
  if (hasWaivedFailover(volume, volume.reports)) return true
  const withoutStandby = new Scenario(site, { ...failure, node: mirror.peer }, facts)
  return !withoutStandby.losesWitness && quorumObstacle(volume.spec.claim.namespace, withoutStandby, '') !== undefined
}

/** For the death of the volumes' primary. */
export function waiverObstacle(volumes: readonly ReportedVolume[], scenario: Scenario): Outcome | undefined {
  const waived = volumes.find((volume) => isWaived(volume, scenario))
  return waived && stops('no-third-vote', `the PVC ${waived.spec.claim.name} does not fail over without a third vote`)
}
