/** The backups of a volume, and how they are named. Pure. */
import type { FolderOwner } from '../../../../../worker/volume/local-path/folder-owner.ts'

/**
 * `consistent`: no pod could write while the files were read. `unfrozen`: a pod has opted out of the freeze.
 * `inconsistent`: the freeze failed or ended early, or some files could not be read.
 */
export type Consistency = 'consistent' | 'unfrozen' | 'inconsistent'

/** The number of files and directories that a backup could not read, and the first of their paths in the volume. */
export interface Unreadable {
  count: number
  paths: string[]
}

/** A backup's place among the backups of its PVC. The backups of one round in several destinations share it. */
export interface Lineage {
  uid: string
  /** One more than that of the highest parent. It can repeat, if a destination was unreachable. */
  generation: number
  parents: string[]
}

/** Where the volume was, and whose it was. */
export interface Origin {
  node?: string
  site?: string
  namespaceUid?: string
  /** Of a replicated volume. It rises with each change of the primary. */
  epoch?: number
  /** No quorum has confirmed that the volume was still on this node. */
  isUnconfirmed?: true
}

/** One restic snapshot. */
export interface Backup {
  id: string
  /** RFC 3339. */
  time: string
  consistency: Consistency
  sizeBytes: number
  /** For a new PVC like the original. */
  spec: Omit<FolderOwner, 'namespace' | 'name'>
  /** A backup of an earlier release may have neither `lineage` nor `origin`. */
  lineage?: Lineage
  origin?: Origin
  /** A user of the namespace has requested it, so it does not count towards `keep`. */
  isByTenant?: true
  /** An administrator has requested it. Such backups have a `keep` of their own. */
  isByHand?: true
  /** `possible`: its repository awaits a repair. `certain`: it still lacks data after the repair. */
  damage?: 'possible' | 'certain'
}

export interface LocatedBackup extends Backup {
  repository: string
  destination: string
}

/** What the destinations hold of one PVC. */
export interface Findings<T extends LocatedBackup = LocatedBackup> {
  backups: readonly T[]
  /** restic snapshots whose file is damaged, or whose key is missing. */
  unreadable: readonly { ids: string[]; reason: string }[]
  /** The destinations that could not be listed. */
  problems: readonly string[]
}

/** What the checks have found in a repository. */
export interface Health {
  /** Set until a backup has uploaded the damaged data again. */
  damage?: string
  /** The IDs of earlier backups that the repair could not complete. */
  incomplete: string[]
}

export function withHealth(backup: Backup, { damage, incomplete }: Health): Backup {
  if (incomplete.includes(backup.id)) return { ...backup, damage: 'certain' }
  return damage ? { ...backup, damage: 'possible' } : backup
}

/** A step of a running backup or restore. */
export interface Progress {
  /** NAMESPACE/NAME. */
  claim: string
  step: string
  doneBytes?: number
  totalBytes?: number
}

export type ReportProgress = (step: string, doneBytes?: number, totalBytes?: number) => void

const isName = (name: string): boolean => /^[a-z0-9][a-z0-9.-]{0,252}$/.test(name)

/** A repository is named NAMESPACE/PVC/PV. A re-created PVC gets a new one, so it never displaces the old backups. */
export function isRepositoryPath(path: string, depth = 3): boolean {
  const names = (depth === 3 ? splitKeyId(path).volume : path).split('/')
  return names.length === depth && names.every(isName)
}

/** NAMESPACE/NAME. */
export const claimOf = (repository: string): string => repository.split('/', 2).join('/')

/** The folder of a cluster's repositories in a destination. */
export const volumesFolder = (fingerprint: string): string => `skein-${fingerprint}-volumes`
export const passwordFile = '_password'
/** Names the folder of the repositories, if a key rotation has changed the cluster's fingerprint. */
export const folderFile = '_folder'

/** restic cannot change a repository's master key, so each key set after the first has repositories named PV_KEYID. */
export const withKeyId = (name: string, keyId: string | undefined): string => (keyId ? `${name}_${keyId}` : name)

export function splitKeyId(repository: string): { volume: string; keyId?: string } {
  const keyId = /_([0-9a-f]{8})$/.exec(repository)?.[1]
  return { volume: keyId ? repository.slice(0, -keyId.length - 1) : repository, keyId }
}
