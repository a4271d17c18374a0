/** The problems of replicated volumes. Each follows from stored objects or from one node's report, so no node polls another. Pure. */

import { singleServerAnnotation, verdictOf } from '../../../../../api/object/site.ts'
import {
  acceptsLoss,
  holdersOf,
  modeOf,
  type ReplicatedVolume,
  siteOwnerOf,
  wantedCopies,
} from '../../../../../api/object/volume-kind.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { failureTimeMs } from '../../../../control/object/failed-over.ts'
import { fencedAfterMs } from '../../../../control/object/failover-timing.ts'
import { fenceMarkOf } from '../../../../control/object/fencing.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { nodesOf } from '../control/node-view.ts'
import { hasWaivedFailover, holdOn } from '../decision/failover.ts'
import { isStale } from '../decision/loss.ts'
import { whyNotMirrored } from '../decision/mode.ts'
import type { HolderReport } from '../holder/report.ts'
import { fullnessOf } from '../shared/fullness.ts'
import { periodText } from '../shared/text.ts'
import { lossWarnings } from './losses.ts'
import * as warn from './warnings.ts'

export type NodeLookup = (name: string) => Node | undefined

export const pvcOf = ({ spec: { claim } }: ReplicatedVolume): string => `${claim.namespace}/${claim.name}`
/** Both volumes of a conversion name the PVC, but only the one in use has its UID. */
export const servesPvc = (volume: ReplicatedVolume, pvc: string): boolean =>
  pvcOf(volume) === pvc && volume.spec.claim.uid !== ''
export const staleAfterSeconds = ({ spec }: ReplicatedVolume): number => Math.max(300, 3 * spec.policy.everySeconds)

/** A fence covers only bound volumes. It counts even if something answers ARP for the node. */
const isFenced = (volume: ReplicatedVolume, node: Node | undefined): boolean =>
  siteOwnerOf(volume) !== undefined && fenceMarkOf(node) !== undefined

export function volumeWarnings(
  volume: ReplicatedVolume,
  reports: readonly HolderReport[],
  nodeOf: NodeLookup,
  nowMs: number = Date.now(),
): Warning[] {
  const losses = lossWarnings(volume, reports, nodeOf)
  if (volume.status.trashedAt) return losses
  const ofHolders = reports
    .filter(({ role }) => role !== 'orphan')
    .flatMap((report) => holderWarnings(volume, report, nodeOf))
  return [...objectWarnings(volume, hasWaivedFailover(volume, reports), nodeOf, nowMs), ...losses, ...ofHolders]
}

export function nodeWarnings(
  volumes: readonly ReplicatedVolume[],
  own: readonly HolderReport[],
  nodeOf: NodeLookup,
): Warning[] {
  const byVolume = Map.groupBy(own, ({ volume }) => volume)
  const all = [
    ...volumes.flatMap((volume) => volumeWarnings(volume, byVolume.get(volume.metadata!.name!) ?? [], nodeOf)),
    ...own
      .filter(({ role }) => role === 'orphan')
      .map(({ volume, node, epoch, pvc }) => warn.volumeImageOrphaned(volume, node, epoch, pvc)),
  ].sort((a, b) => a.subject.localeCompare(b.subject))
  return [...Map.groupBy(all, ({ code }) => code).values()].flat()
}

function* objectWarnings(
  volume: ReplicatedVolume,
  isWaived: boolean,
  nodeOf: NodeLookup,
  nowMs: number,
): Generator<Warning> {
  const { spec, status } = volume
  if (!status.populated) return
  const pvc = pvcOf(volume)
  const isDead = (name: string) =>
    !nodeOf(name) || isFenced(volume, nodeOf(name)) || ['dead', 'lost'].includes(verdictOf(nodeOf(name)) ?? '')
  const siteFailsOver = siteOwnerOf(volume) !== undefined && spec.policy.failover === 'auto'
  if (isDead(status.primary)) {
    const primary = nodeOf(status.primary) ?? {}
    const isRecent = nowMs - (failureTimeMs(primary) ?? 0) < 2 * fencedAfterMs
    // A failover follows a complete fence immediately, unless it is refused or delayed.
    const stage = isRecent && !fenceMarkOf(primary)?.isComplete ? 'due' : status.mirror ? 'lossless' : 'overdue'
    const hasReplica = holdersOf(status).length > 1
    const awaitsPerson = status.mirror
      ? status.mirror.state === 'outdated' || isWaived
      : holdOn(volume)?.code === 'no-mirror'
    const failover = awaitsPerson
      ? isWaived
        ? 'waived'
        : status.mirror
          ? 'outdated'
          : 'no-mirror'
      : siteFailsOver
        ? stage
        : undefined
    yield warn.volumePrimaryDead(pvc, status.primary, hasReplica, failover)
  }
  if (volume.metadata?.annotations?.[singleServerAnnotation] && holdersOf(status).length === 1) return
  // The copy of an idle volume never falls behind, so a dead holder has to count here.
  const { length } = status.copies.filter((name) => !isDead(name))
  if (length < wantedCopies(volume))
    yield warn.volumeWithoutCopy(
      pvc,
      length,
      wantedCopies(volume),
      status.copies.filter((name) => nodeOf(name) && isDead(name)),
    )
  if (modeOf(volume) === 'mirrored' && status.mirror?.state !== 'current')
    yield warn.volumeMirrorDegraded(pvc, status.mirror?.peer, status.mirror && isDead(status.mirror.peer))
  // Without any copy, the warning above says so.
  if (modeOf(volume) === 'mirrored' || spec.policy.failover !== 'auto' || acceptsLoss(spec) || length === 0) return
  const holders = holdersOf(status).flatMap((name) => nodeOf(name) ?? [])
  const reason = spec.prefersMirror
    ? (whyNotMirrored(status, nodesOf(holders, nowMs))?.reason ??
      'it waits for its mirror, or for those of the other PVCs of its pod')
    : `its Volume does not prefer a mirror; ${spec.prefersMirror === false ? 'set spec.prefersMirror to true' : 'confirm a pending upgrade, and run skein protect'}`
  yield warn.volumeNotMirrored(pvc, reason)
}

function holderWarnings(volume: ReplicatedVolume, report: HolderReport, nodeOf: NodeLookup): Warning[] {
  const pvc = pvcOf(volume)
  const { node, error, mirror, usedBytes = 0, capacityBytes } = report
  const isPrimary = node === volume.status.primary
  const failedPeer = isPrimary && error === mirror?.pairingError ? volume.status.mirror?.peer : undefined
  const found: Warning[] = []
  if (report.missing && isPrimary) found.push(warn.volumeImageMissing(pvc, node, error))
  else if (report.isWaiting && isPrimary) found.push(warn.volumeAwaitsHolder(pvc, node, error))
  else if (error) found.push(warn.volumeImageFailed(pvc, node, error, failedPeer))
  if (mirror?.state === 'frozen') found.push(warn.volumeMirrorFrozen(pvc, node))
  if (mirror?.state === 'split-brain') found.push(warn.volumeSplitBrain(pvc))
  if (mirror?.damagedRegions) found.push(warn.volumeMirrorDamaged(pvc, mirror.damagedRegions))
  if (mirror?.repairedRegions)
    found.push(warn.volumeMirrorRepaired(pvc, mirror.repairedRegions, holdersOf(volume.status).slice(0, 2)))
  if (report.diverged?.length) found.push(warn.volumeDiverged(pvc, node))
  const mayRun = report.primaryQuietMs === 0 && !isFenced(volume, nodeOf(volume.status.primary))
  if (mayRun && isStale(volume, (report.currentAgoMs ?? 0) / 1000))
    found.push(warn.volumePrimaryUnresponsive(pvc, volume.status.primary))
  if (!isPrimary) return found
  const fullness = fullnessOf(usedBytes, capacityBytes, report.usableBytes)
  if (fullness) found.push(warn.volumeNearlyFull(pvc, fullness))
  for (const copy of report.copies ?? []) {
    const { lagSeconds } = copy
    if (lagSeconds === undefined ? !copy.error || copy.isStarting : lagSeconds <= staleAfterSeconds(volume)) continue
    const state = lagSeconds === undefined ? 'incomplete' : `${periodText(lagSeconds)} behind`
    found.push(warn.volumeCopyStale(pvc, copy.node, state, copy.error))
  }
  return found
}
