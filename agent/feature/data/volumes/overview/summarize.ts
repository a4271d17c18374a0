/** Combines the stored objects with what the nodes have reported. Pure. */
import {
  acceptsLoss,
  holdersOf,
  modeOf,
  type ReplicatedVolume,
  wantedCopies,
} from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import { quantityValue } from '../../../../../api/schema/quantity.ts'
import { nodesOf } from '../control/node-view.ts'
import { trashLeftMs } from '../control/trash.ts'
import { hasWaivedFailover } from '../decision/failover.ts'
import { folderNodeOf } from '../decision/inventory.ts'
import { possibleLossSeconds } from '../decision/loss.ts'
import { obstacleOn, whyNotMirrored } from '../decision/mode.ts'
import type { Nodes } from '../decision/node-facts.ts'
import type { HolderReport } from '../holder/report.ts'
import type { VolumeListing } from '../listing.ts'
import type { CopySummary, DeletedSummary, VolumeSummary } from '../shared/summary.ts'
import { type NodeLookup, volumeWarnings } from './health.ts'
import { volumeMirrorRepaired, volumeNearlyFull, volumeWritesLost } from './warnings.ts'

/** These warnings tell what has happened, and not the present state. */
const pastCodes: string[] = [volumeWritesLost.kind.code, volumeMirrorRepaired.kind.code]

const timeOf = (ms: number): string => new Date(ms).toISOString()

/** What the PV alone says. */
export function summarizeStored({ metadata, spec }: PersistentVolume): VolumeSummary {
  const { name = '', annotations = {} } = metadata ?? {}
  const isFolder = spec?.local && annotations['pv.kubernetes.io/provisioned-by'] === 'skein/local-path'
  return {
    name,
    namespace: spec?.claimRef?.namespace ?? '',
    pvc: spec?.claimRef?.name ?? '',
    storageClass: spec?.storageClassName ?? '',
    mode: isFolder ? 'local-path' : 'external',
    state: 'unknown',
    primary: isFolder ? folderNodeOf({ spec }) : undefined,
    sizeBytes: quantityValue(String(spec?.capacity?.storage ?? 0)),
    copies: [],
    diverged: [],
    lastBackup: annotations['skein.local/last-backup'],
    problems: [],
  }
}

export function summarizeFolder(
  stored: VolumeSummary,
  folder: VolumeListing['volumes'][number] | undefined,
  usedBytes?: number,
  hasImage = false,
): VolumeSummary {
  if (!folder) return stored
  if (folder.state !== 'missing') return { ...stored, state: 'ready', usedBytes }
  const pvc = `${stored.namespace}/${stored.pvc}`
  const remedy = hasImage
    ? `it was converted after the restored backup, so run skein volumes convert ${pvc} --class CLASS`
    : 'mount its disk, or restore a backup'
  const problem = `the folder of the PVC ${pvc} is missing on ${folder.node}: ${remedy}`
  return { ...stored, state: 'unavailable', problems: [problem] }
}

/** `holders` lacks the servers without a copy, so it cannot tell whether the network has a second server. */
function notMirroredReason(status: ReplicatedVolume['status'], holders: Nodes): string | undefined {
  const obstacle = whyNotMirrored(status, holders)
  if (obstacle?.code !== 'no-peer') return obstacle?.reason
  const primary = holders.get(status.primary)
  const own = primary && obstacleOn(primary, status)
  return own?.code === 'unsupported' ? own.reason : 'it has no copy on a second server of its network'
}

export function summarizeReplicated(
  volume: ReplicatedVolume,
  stored: VolumeSummary | undefined,
  reports: readonly HolderReport[],
  nodeOf: NodeLookup,
  nowMs: number = Date.now(),
): VolumeSummary {
  const { spec, status } = volume
  const primary = reports.find(({ node }) => node === status.primary)
  const warnings = volumeWarnings(volume, reports, nodeOf, nowMs)
  const stateOf = (): VolumeSummary['state'] => {
    // A full volume is still served.
    if (warnings.some(({ severity, code }) => severity === 'critical' && code !== volumeNearlyFull.kind.code))
      return 'unavailable'
    if (!status.populated || status.provisioning) return 'creating'
    if (!stored) return 'retained'
    if (!primary) return 'unknown'
    if (status.handover) return 'moving'
    return warnings.some(({ code }) => !pastCodes.includes(code)) ? 'degraded' : 'ready'
  }
  const nodes = nodesOf(
    holdersOf(status).flatMap((name) => nodeOf(name) ?? []),
    nowMs,
  )
  const copyOn = (node: string, role: CopySummary['role']): CopySummary => {
    const own = reports.find((report) => report.node === node)
    // Without the primary's word, the lag is what a failover would take for the loss.
    const isMissed = own?.currentAgoMs !== undefined || (nodes.get(status.primary)?.health ?? 'ready') !== 'ready'
    const judged =
      own && !primary && isMissed ? { ...own, lagSeconds: possibleLossSeconds(volume, own, nodes, nowMs) } : own
    return { node, role, ...copyState(node, primary, judged) }
  }
  return {
    name: volume.metadata!.name!,
    namespace: stored?.namespace || spec.claim.namespace,
    pvc: stored?.pvc || spec.claim.name,
    storageClass: stored?.storageClass ?? '',
    mode: modeOf(volume),
    state: stateOf(),
    primary: status.primary,
    movingTo: status.handover?.to,
    shared: spec.share && true,
    epoch: status.epoch,
    policy: { ...spec.policy, copies: wantedCopies(volume), allowsLoss: acceptsLoss(spec) },
    lacksThirdVote: hasWaivedFailover(volume, reports) || undefined,
    notMirrored: spec.prefersMirror ? notMirroredReason(status, nodes) : undefined,
    sizeBytes: status.capacityBytes ?? spec.sizeBytes,
    usedBytes: primary?.usedBytes,
    usableBytes: primary?.usableBytes,
    snapshotBytes: primary?.snapshotBytes,
    copies: [
      ...mirrorOf(volume, primary),
      ...status.copies.map((node) => copyOn(node, 'copy')),
      ...(status.retiring ?? []).map((node) => copyOn(node, 'retiring')),
    ],
    diverged: reports.flatMap(({ node, diverged = [] }) =>
      diverged.map(({ snapshot, keptAtMs }) => ({ node, snapshot, keptAt: timeOf(keptAtMs) })),
    ),
    lastBackup: stored?.lastBackup,
    problems: withCopyErrors(
      warnings.map(({ line }) => line),
      primary,
    ),
  }
}

/** A warning names a copy's error only when that copy is minutes behind. */
function withCopyErrors(lines: string[], primary: HolderReport | undefined): string[] {
  const unreported = (primary?.copies ?? []).filter(
    ({ error, isStarting }) => error && !isStarting && !lines.some((line) => line.includes(error)),
  )
  return [...lines, ...unreported.map(({ node, error }) => `the copy on ${node} is not updated: ${error}`)]
}

function mirrorOf({ status: { mirror } }: ReplicatedVolume, primary?: HolderReport): CopySummary[] {
  if (!mirror) return []
  const transfer = primary?.mirror?.state === 'resyncing' ? { percent: primary.mirror.resyncPercent ?? 0 } : undefined
  return [{ node: mirror.peer, role: 'mirror', state: mirror.state, transfer }]
}

function copyState(node: string, primary?: HolderReport, own?: HolderReport): Omit<CopySummary, 'node' | 'role'> {
  const lagSeconds = primary?.copies?.find((copy) => copy.node === node)?.lagSeconds ?? own?.lagSeconds
  const sending = primary?.transfers?.find(({ to }) => to === node)
  const transfer = sending && {
    sentBytes: sending.sentBytes,
    // The total is an estimate.
    percent: sending.totalBytes ? Math.min(99, (100 * sending.sentBytes) / sending.totalBytes) : undefined,
  }
  if (own && !own.newest) return { state: 'incomplete', transfer }
  const known = { lagSeconds, transfer, takenAt: own?.newest && timeOf(own.newest.takenAtMs) }
  if (lagSeconds) return { ...known, state: 'behind' }
  // A silent primary may have written since, and a silent holder may have lost its copy.
  return { ...known, state: lagSeconds === 0 && primary && own ? 'current' : 'unknown' }
}

export function summarizeTrashedVolume({ metadata, spec, status }: ReplicatedVolume): DeletedSummary {
  return {
    name: metadata!.name!,
    namespace: spec.claim.namespace,
    pvc: spec.claim.name,
    mode: modeOf({ spec, status }),
    nodes: holdersOf(status),
    namespaceUid: spec.origin?.namespaceUid,
    deletedAt: status.trashedAt,
    remainingMs: trashLeftMs(status),
  }
}
