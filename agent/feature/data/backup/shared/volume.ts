/** What PVs and PVCs say about backups, and what follows from it. Pure. */

import { holdersOf, type ReplicatedVolume, volumeDriver } from '../../../../../api/object/volume-kind.ts'
import { bindMountCoverage, bindMountKindOf, sharedVolumeOf } from '../../../../../api/schema/bind-mount.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../../api/schema/generated/types/core-v1.ts'

/** On a PVC, or on the PV of a bind mount. */
export const backupAnnotation = 'skein.local/backup'
/** These are on the PV, where tenants cannot write. */
export const lastBackupAnnotation = 'skein.local/last-backup'
/** GENERATION/UID. */
export const lastBackupIdAnnotation = 'skein.local/last-backup-id'
export const consistencyAnnotation = 'skein.local/last-backup-consistency'
export const holderAnnotation = 'skein.local/backup-holder'
/** The volume was backed up because its namespace was protected. Its backups continue without that protection. */
export const byDefaultAnnotation = 'skein.local/backup-by-default'
/** The time of the backup that an automatic restore has used. An administrator removes it. */
export const restoredAnnotation = 'skein.local/restored-as-of'
/** The time of an automatic restore that found the previous one still annotated. Both may have used the same backup. */
export const restoredAgainAnnotation = 'skein.local/restored-again-at'

export interface BackupRecord {
  generation: number
  uid: string
}

/** A bound volume whose data is on the cluster's own disks: local-path, copied or mirrored. Or a Compose project's bind mount. */
export interface LocalVolume {
  object: PersistentVolume
  name: string
  namespace: string
  claimName: string
  /** NAMESPACE/NAME. */
  claim: string
  repository: string
  /** Of a replicated volume, its primary. */
  node: string
  /** Empty for a replicated volume. */
  path: string
  /** `holders` includes the primary. */
  replicated?: { holders: string[]; isPopulated: boolean; epoch?: number }
  /** The backup from which a replicated volume was filled. */
  source?: { repository: string; id?: string }
  createdMs: number
  lastBackupMs?: number
  /** It can be absent or outdated if an earlier release made the last backup. */
  lastBackup?: BackupRecord
  /** The last backup was made without quorum, and only this node knows of it. */
  isUnrecorded?: boolean
  restoredAsOf?: string
  restoredAgainAt?: string
  isInconsistent: boolean
  /** The key of the node that last backed it up or restored it. */
  holder?: string
  isExcluded: boolean
  /** `path` then belongs to the user, and there is no PVC. */
  isBindMount?: boolean
  /** A bind mount that is excluded although nobody has asked for that. */
  isUncovered?: boolean
  /** It is backed up unless an administrator has turned volume backups off. */
  isOnByDefault?: boolean
  /** It is on by default, and existed when the cluster got a destination. Its first backup does not wait for the next snapshot. */
  predatesDestination?: boolean
}

export const isScheduled = (volume: LocalVolume, enabled: boolean | undefined): boolean =>
  enabled ?? volume.isOnByDefault ?? false

/** Leaves out generic ephemeral volumes, whose data ends with their pod. */
export function localVolumes(
  volumes: readonly PersistentVolume[],
  claimOf: (key: string) => PersistentVolumeClaim | undefined,
  replicatedOf?: (name: string) => ReplicatedVolume | undefined,
): LocalVolume[] {
  return volumes.flatMap((object) => {
    if (isDuplicate(object, volumes)) return []
    const { name = '', annotations = {}, creationTimestamp } = object.metadata ?? {}
    const { claimRef: { namespace = '', name: claimName = '', uid } = {}, local, csi, nodeAffinity } = object.spec ?? {}
    const claim = `${namespace}/${claimName}`
    const owner = claimOf(claim)?.metadata
    const replicated = csi?.driver === volumeDriver ? replicatedOf?.(name) : undefined
    const [state, source] = [replicated?.status, replicated?.spec?.source]
    const node = state?.primary ?? nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0]?.values?.[0]
    const isFolder = local && annotations['pv.kubernetes.io/provisioned-by'] === 'skein/local-path'
    const coverage = local && bindMountKindOf(object) && bindMountCoverage(object)
    if (!node || !(coverage || ((isFolder || state) && owner !== undefined && owner.uid === uid))) return []
    if (owner?.ownerReferences?.some(({ kind, name: pod }) => kind === 'Pod' && claimName.startsWith(`${pod}-`)))
      return []
    return {
      object,
      name,
      namespace,
      claimName,
      claim,
      node,
      repository: `${claim}/${name}`,
      path: local?.path ?? '',
      replicated: state && { holders: holdersOf(state), isPopulated: state.populated === true, epoch: state.epoch },
      source: source?.kind === 'backup' ? { repository: source.volume, id: source.backup } : undefined,
      createdMs: Date.parse(creationTimestamp ?? ''),
      ...backupFactsOf(annotations),
      restoredAsOf: annotations[restoredAnnotation],
      restoredAgainAt: annotations[restoredAgainAnnotation],
      holder: annotations[holderAnnotation],
      isExcluded: coverage ? coverage !== 'included' : owner?.annotations?.[backupAnnotation] === 'false',
      ...(coverage && { isBindMount: true, isUncovered: coverage === 'uncovered' }),
    }
  })
}

/** A volume that projects share is backed up under its PVC, or after the PVC's deletion under the first project's record. */
function isDuplicate(record: PersistentVolume, volumes: readonly PersistentVolume[]): boolean {
  const shared = sharedVolumeOf(record)
  if (shared === undefined) return false
  return volumes.some((other) =>
    other.metadata!.name === shared
      ? other.status?.phase !== 'Released'
      : sharedVolumeOf(other) === shared && other.metadata!.name! < record.metadata!.name!,
  )
}

/** What a PV's annotations say about its last backup. */
export function backupFactsOf(
  annotations: Record<string, string | undefined> = {},
): Pick<LocalVolume, 'lastBackupMs' | 'lastBackup' | 'isInconsistent'> {
  return {
    lastBackupMs: Date.parse(annotations[lastBackupAnnotation] ?? '') || undefined,
    lastBackup: recordOf(annotations[lastBackupIdAnnotation]),
    isInconsistent: annotations[consistencyAnnotation] === 'inconsistent',
  }
}

function recordOf(annotation = ''): BackupRecord | undefined {
  const [, generation, uid] = /^(\d{1,9})\/([0-9a-f]+)$/.exec(annotation) ?? []
  return uid ? { generation: Number(generation), uid } : undefined
}

/** Lets the application initialize a new volume, so that its first backup is not empty. */
const firstBackupDelayMs = 5 * 60_000

/**
 * When a protected volume without a backup gets one, without waiting for the next snapshot. A volume that was filled from a
 * backup has that one, and may still belong to the temporary PVC of a replacement.
 */
export function firstBackupAtMs({ isOnByDefault, lastBackupMs, source, createdMs }: LocalVolume): number | undefined {
  return isOnByDefault && !lastBackupMs && !source ? createdMs + firstBackupDelayMs : undefined
}

/** Whether the cluster's newest snapshot is newer than the last backup. A time in the future must not stop backups. */
export function isDue(volume: LocalVolume, snapshotMs: number, nowMs: number): boolean {
  const { lastBackupMs = 0, createdMs, predatesDestination = false } = volume
  const past = (ms: number) => (ms > nowMs + 60_000 ? 0 : ms)
  const skipsWait = predatesDestination || (firstBackupAtMs(volume) ?? Infinity) <= nowMs
  return past(lastBackupMs) < snapshotMs && (skipsWait || past(createdMs) <= snapshotMs)
}

/**
 * Whether the volume belonged to an earlier node of this name. Only then is a missing folder restored automatically.
 * Otherwise its disk may just not be mounted, and a restore would silently take the application back in time.
 */
export function isInherited({ holder, createdMs }: LocalVolume, self: { key: string; joinedMs: number }): boolean {
  return holder === undefined ? createdMs + 1000 < self.joinedMs : holder !== self.key
}
