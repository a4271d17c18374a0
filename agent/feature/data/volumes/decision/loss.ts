/** How many writes the promotion of a copy may lose, and for how long the primary is awaited instead. Pure. */
import { timestamp } from '../../../../../api/object/time.ts'
import { type LostWrites, type ReplicatedVolume, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { copySlackMs, fencedAfterMs, rebootWaitMs } from '../../../../control/object/failover-timing.ts'
import { hasUnflushedStop } from './handover.ts'
import type { HolderReport } from './holder-report.ts'
import type { NodeFacts, Nodes } from './node-facts.ts'

type Volume = Pick<ReplicatedVolume, 'metadata' | 'spec' | 'status'>

/** A copy that became ready less than this before the primary was missed may have had no contact with it. */
const contactMs = 60_000

/** A verdict follows the loss of a link within this time, even if a branch has to open first. */
const verdictMs = 30_000

/** Even after an ordinary power cut, a measured loss includes the link's timeout and a short transfer. */
const measuringSeconds = 10

/** A primary writes `behindSince` once a copy has lacked writes for this long. */
export const overdueAfterMs = (everySeconds: number): number => 2000 * everySeconds + 10_000

/** 0 for a node that may be running. */
export function deadForMs({ health, deadForMs, forMs }: NodeFacts): number {
  return health === 'dead' || health === 'out-of-service' ? Math.min(deadForMs ?? forMs, forMs) : 0
}

/** A verdict can come late, and a restarted agent probes only since its start, so the earlier of the two counts. */
const stoppedForMs = (copy: HolderReport, primary: NodeFacts): number =>
  Math.max(copy.primaryQuietMs ?? 0, deadForMs(primary))

/**
 * The period from when the copy was last known to be current until the primary's host fell silent. It grows while that host
 * runs without copying, and stays the same while the host is off. Undefined if unknown.
 *
 * @param deliveredAtMs See `lastDeliveryMs`.
 */
export function possibleLossSeconds(
  volume: Volume,
  copy: HolderReport,
  nodes: Nodes,
  nowMs: number,
  deliveredAtMs?: number,
): number | undefined {
  const { lagSeconds, isUnchecked, currentAgoMs, primarySilentMs, primaryQuietMs } = copy
  const [node, primary] = [nodes.get(copy.node), nodes.get(volume.status.primary)]
  if (!node || !primary) return undefined
  if (!isUnchecked && lagSeconds !== undefined) {
    // The copy's own observation comes first, because it depends on no other node's clock.
    // But a fenced host may still answer ARP.
    const offMs = primary.fence && !primaryQuietMs ? deadForMs(primary) : (primaryQuietMs ?? deadForMs(primary))
    if (currentAgoMs !== undefined && currentAgoMs >= offMs) return Math.ceil((currentAgoMs - offMs) / 1000)
    // Otherwise the copy's bound holds only for as long as it was in contact with the primary.
    const isBound = siteOwnerOf(volume) !== undefined
    if (primarySilentMs !== undefined && (isBound || primaryQuietMs !== undefined)) {
      const unseenMs = primarySilentMs - offMs
      return lagSeconds + (unseenMs > verdictMs ? Math.ceil(unseenMs / 1000) : 0)
    }
    // In and after a cut, the times of the Ready conditions say nothing about the contact within a site.
    if (!isBound && node.forMs >= primary.forMs + contactMs) return lagSeconds
  }
  const currentAtMs = Math.max(takenInEpochMs(volume, copy), idleUntilMs(volume, copy, deliveredAtMs))
  if (currentAtMs === -Infinity) return undefined
  // A restored cluster does not know whether another node went on writing after the verdict.
  const ageMs = nowMs - (isUnchecked ? 0 : stoppedForMs(copy, primary)) - currentAtMs
  // A version from after the primary's death was dated by a wrong clock.
  return ageMs < 0 ? undefined : Math.max(lagSeconds ?? 0, Math.ceil(ageMs / 1000))
}

/** A former primary's own last version can be recent, and still lack all that its successor wrote. */
const takenInEpochMs = ({ status }: Volume, { newest }: HolderReport): number =>
  newest?.epoch === status.epoch && !newest.isDiverged ? newest.takenAtMs : -Infinity

/** The time of the newest snapshot that the common primary of these volumes has delivered to this node. */
export function lastDeliveryMs(
  volumes: readonly (Volume & { reports: readonly HolderReport[] })[],
  node: string,
): number {
  return Math.max(
    ...volumes.flatMap((volume) =>
      volume.reports.filter((copy) => copy.node === node).map((copy) => takenInEpochMs(volume, copy)),
    ),
  )
}

/** While a primary delivered other volumes, it would also have offered this volume's changes, or stored `behindSince`. */
function idleUntilMs({ spec: { policy } }: Volume, copy: HolderReport, deliveredAtMs = -Infinity): number {
  const wasCurrent = !copy.isUnchecked && copy.currentAgoMs === undefined && copy.lagSeconds === policy.everySeconds
  return wasCurrent ? deliveredAtMs - policy.everySeconds * 1000 - overdueAfterMs(policy.everySeconds) : -Infinity
}

/** A `maxLoss` just above the interval would otherwise block ordinary failovers at random. */
export function allowedLossSeconds({ spec: { policy } }: Volume, { currentAgoMs }: HolderReport): number {
  return Math.max(policy.maxLossSeconds, currentAgoMs === undefined ? 0 : policy.everySeconds + measuringSeconds)
}

/** Whether a copy lacks more than it does after an ordinary power cut. */
export const isStale = ({ spec }: Pick<Volume, 'spec'>, lossSeconds: number): boolean =>
  lossSeconds > spec.policy.everySeconds + copySlackMs / 1000

export interface Wait {
  ms: number
  reason: string
}

/**
 * The reasons for which a bound volume still awaits its primary, which has all the data and may only be rebooting.
 *
 * @param doubt Why the pod may not start on the copy's node.
 */
export function waitsFor(
  volume: Volume,
  copy: HolderReport,
  primary: NodeFacts,
  lossSeconds: number,
  doubt?: string,
): Wait[] {
  if (!siteOwnerOf(volume) || primary.health === 'out-of-service' || primary.hasFailedDisk) return []
  const ms = rebootWaitMs - stoppedForMs(copy, primary)
  const waits: Wait[] = [{ ms: copy.bootWaitMs ?? 0, reason: `${copy.node} has just booted` }]
  if (isStale(volume, lossSeconds))
    waits.push({ ms, reason: `the copy of the PVC ${volume.spec.claim.name} may lack ${lossSeconds} s of writes` })
  if (hasUnflushedStop(volume.status))
    waits.push({ ms, reason: `${primary.name} stopped before it had handed the volume over` })
  if (doubt) waits.push({ ms, reason: doubt })
  return waits.filter((wait) => wait.ms > 0)
}

/** When the writes that the copy lacks were made. The primary of a bound volume may have been isolated, and written until its fence. */
export function lostPeriod(
  volume: Volume,
  copy: HolderReport,
  primary: NodeFacts | undefined,
  nowMs: number,
  lossSeconds?: number,
): Pick<LostWrites, 'since' | 'until'> {
  const { mirror } = volume.status
  const stoppedMs = primary ? stoppedForMs(copy, primary) : 0
  const untilMs = nowMs - Math.max(0, stoppedMs - (siteOwnerOf(volume) ? fencedAfterMs : 0))
  const from = (sinceMs: number) => ({ since: timestamp(sinceMs), until: timestamp(Math.max(sinceMs, untilMs) + 999) })
  if (mirror?.peer === copy.node) {
    const outdatedAt = mirror.state === 'outdated' && !copy.isUnchecked && Date.parse(mirror.outdatedAt ?? '')
    return outdatedAt ? from(outdatedAt) : { until: timestamp(untilMs + 999) }
  }
  const { takenAtMs } = copy.newest!
  if (copy.isUnchecked) return from(takenAtMs)
  if (copy.currentAgoMs !== undefined) return from(nowMs - copy.currentAgoMs)
  // The snapshot of an idle volume is old, although the copy was current until shortly before the last contact.
  const missedMs = Math.max(
    stoppedMs,
    copy.primarySilentMs ?? (primary?.health === 'ready' ? 0 : (primary?.forMs ?? 0)),
  )
  return from(Math.max(takenAtMs, nowMs - missedMs - contactMs - (lossSeconds ?? Infinity) * 1000))
}
