/** Lists every place that holds or may hold a volume's data, from the stored objects and what the nodes have reported. */
import { holdersOf, type VolumeState } from '../../../../../api/object/volume-kind.ts'
import type { PersistentVolume } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Place } from '../shared/place.ts'
import type { HolderReport } from './holder-report.ts'
import { lossOf } from './promote.ts'

export interface Evidence {
  /** The name of the PV. */
  volume: string
  /** Of a replicated volume. */
  state?: VolumeState | undefined
  /** Of a local-path volume: the node that its PV names. */
  folderNode?: string | undefined
  /** Those of other volumes are ignored, as in `folders` and `trash`. */
  reports: readonly HolderReport[]
  folders?: readonly { name: string; node: string; state: string }[] | undefined
  trash?: readonly { id: string; volume: string; node: string }[] | undefined
  /** See possible-holders.ts. */
  possibleHolders?: readonly string[] | undefined
  /** Whether the node has not responded, and nobody has given it up. It need not be a member. */
  isAwaited(node: string): boolean
  backup?: Pick<Place, 'name' | 'takenAtMs'> | undefined
}

/** The node that the PV of a local-path volume names. */
export const folderNodeOf = ({ spec }: PersistentVolume): string | undefined =>
  spec?.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0]

/** All nodes that may have an image of the volume. */
export const namedNodes = (state: VolumeState): string[] => [...holdersOf(state), ...(state.retiring ?? [])]

export function inventoryOf(evidence: Evidence): Place[] {
  const { volume, state, folderNode, reports, folders = [], trash = [], isAwaited, backup } = evidence
  const named = state ? namedNodes(state) : folderNode ? [folderNode] : []
  const awaited = [...new Set([...named, ...(evidence.possibleHolders ?? [])])].filter(isAwaited)
  const present = 'present' as const
  // An image that was set aside has the volume's name and a number.
  const isOwn = (name: string) => name === volume || name.replace(/\.\d+$/, '') === volume
  // A folder that a conversion or a restore has left behind has a suffix. It is older than the image.
  const isOwnTrash = (name: string) =>
    name === volume || (!state && name.replace(/-(local|[0-9a-f]{4})$/, '') === volume)
  return [
    ...reports.filter((report) => isOwn(report.volume)).flatMap((report) => placesIn(report, evidence)),
    ...folders
      .filter((folder) => folder.name === volume && folder.state !== 'missing')
      .map(({ node }): Place => ({ kind: 'folder', node, state: present })),
    ...awaited.map((node): Place => ({ kind: kindOn(node, state), node, state: 'absent' })),
    ...trash
      .filter((folder) => isOwnTrash(folder.volume))
      .map(({ id, node }): Place => ({ kind: 'trash', node, name: id, state: present })),
    ...(backup ? [{ kind: 'backup' as const, ...backup, state: present }] : []),
  ]
}

function kindOn(node: string, state: VolumeState | undefined): Place['kind'] {
  if (!state) return 'folder'
  if (state.primary === node) return 'image'
  return state.mirror?.peer === node ? 'mirror' : 'copy'
}

function placesIn(report: HolderReport, { volume, state }: Evidence): Place[] {
  const { node } = report
  // The PV is older than the volume's conversion.
  if (!state && report.volume === volume) return [{ kind: 'image', node, name: volume, state: 'present' }]
  if (!state || report.volume !== volume || !namedNodes(state).includes(node))
    return [{ kind: 'orphan', node, name: report.volume, state: 'present' }]
  const diverged = (report.diverged ?? []).map(
    ({ snapshot }): Place => ({ kind: 'diverged', node, name: snapshot, state: 'present' }),
  )
  const kind = kindOn(node, state)
  const found = state.populated ? stateOf(kind, report) : undefined
  if (!found) return diverged
  const { newest, head, lagSeconds, isVerifying } = report
  const hasTakenOver =
    report.primaryEpoch === state.epoch && !(report.missing || report.isUnchecked || report.isWaiting)
  const isCurrent = kind === 'image' ? hasTakenOver : lossOf(state, report)?.kind === 'nothing'
  const version =
    kind === 'image' ? { version: head } : { version: newest, takenAtMs: newest?.takenAtMs, lossSeconds: lagSeconds }
  return [{ kind, node, state: found, isCurrent, isVerifying, ...version }, ...diverged]
}

/** Undefined if the node is known to have no data. */
function stateOf(kind: Place['kind'], report: HolderReport): Place['state'] | undefined {
  const { newest, primaryEpoch, missing, mirror, usedBytes, capacityBytes, isDamaged, error } = report
  const intact = isDamaged ? 'damaged' : 'present'
  if (kind === 'image') return missing ? (primaryEpoch === undefined ? undefined : 'damaged') : intact
  if (kind === 'mirror') return mirror?.state === 'resyncing' ? undefined : mirror ? intact : 'unread'
  // It has not yet turned its last writes as the primary into a version, or does not know that it is a copy.
  if (primaryEpoch !== undefined || (report.role !== 'copy' && capacityBytes > 0)) return 'unread'
  if (newest) return intact
  // There is an image if there is a capacity, and it is mounted if there is a usage.
  return capacityBytes > 0 && (usedBytes === undefined || error) ? 'unread' : undefined
}
