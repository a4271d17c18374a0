/** The warnings that follow from the cluster's objects, so that they also cover nodes that are down. Pure. */
import type { Warning } from '../../../../../framework/warning.ts'
import { isScheduled, type LocalVolume } from '../../shared/volume.ts'
import {
  bindMountsWithoutBackup,
  volumeBackupInconsistent,
  volumeBackupOverdue,
  volumeNodeLost,
  volumeRestored,
  volumesWithoutBackup,
} from './warnings.ts'

export interface Coverage {
  volumes: readonly LocalVolume[]
  members: readonly string[]
  /** Such a node may return with its volumes, so they are not lost. */
  isAwaited?(node: string): boolean
  enabled?: boolean
  /** When volume backups were turned on. A volume's first backup is not expected earlier. */
  sinceMs: number
  /** The interval of scheduled snapshots. Undefined until it is known. */
  everyMs?: number | 'never'
  nowMs: number
}

const hourMs = 3600_000
const maxNamed = 5

export function coverageWarnings({
  volumes,
  members,
  isAwaited,
  enabled,
  sinceMs,
  everyMs,
  nowMs,
}: Coverage): Warning[] {
  const warnOf = (raise: (list: string) => Warning, names: string[]) => {
    const more = names.length > maxNamed ? ` and ${names.length - maxNamed} more` : ''
    return names.length === 0 ? [] : [raise(names.sort().slice(0, maxNamed).join(', ') + more)]
  }
  const warn = (raise: (list: string) => Warning, applies: (volume: LocalVolume) => boolean) =>
    warnOf(
      raise,
      volumes.filter((volume) => !volume.isExcluded && applies(volume)).map(({ claim, node }) => `${claim} on ${node}`),
    )
  const uncovered = volumes.flatMap(({ isUncovered, path, node, name }) =>
    enabled && isUncovered ? `${path} on ${node} with the PV ${name}` : [],
  )
  const isForgotten = ({ lastBackupMs, createdMs }: LocalVolume) => !lastBackupMs && nowMs - createdMs > 24 * hourMs
  const isOverdue = (volume: LocalVolume) => {
    if (everyMs === undefined) return isForgotten(volume)
    // Without snapshots there are no scheduled backups, so manual ones are expected daily.
    const expectedMs = everyMs === 'never' ? 24 * hourMs : everyMs
    const ageMs = nowMs - (volume.lastBackupMs ?? Math.max(volume.createdMs, sinceMs))
    return ageMs > expectedMs + Math.max(hourMs, expectedMs / 2)
  }
  const hasCopy = ({ node, replicated }: LocalVolume) =>
    replicated?.holders.some((holder) => holder !== node && members.includes(holder))
  return [
    ...(enabled === undefined ? warn(volumesWithoutBackup, (volume) => isForgotten(volume) && !hasCopy(volume)) : []),
    ...warnOf(bindMountsWithoutBackup, uncovered),
    ...warn(volumeBackupOverdue, (volume) => isScheduled(volume, enabled) && isOverdue(volume)),
    ...warn(volumeBackupInconsistent, (volume) => isScheduled(volume, enabled) && volume.isInconsistent),
    ...warn(
      volumeNodeLost,
      ({ node, lastBackupMs }) => Boolean(enabled || lastBackupMs) && !members.includes(node) && !isAwaited?.(node),
    ),
    ...volumes.flatMap(({ claim, name, restoredAsOf, restoredAgainAt }) =>
      restoredAsOf ? volumeRestored(claim, name, restoredAsOf, restoredAgainAt) : [],
    ),
  ]
}
