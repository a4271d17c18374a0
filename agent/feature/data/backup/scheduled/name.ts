import { createHash } from 'node:crypto'
import type { KeySet } from '../../../../../mesh/identity/keyring.ts'
import { keySets } from '../../../../../mesh/identity/keys/key-sets.ts'
import type { DecryptionKey } from '../archive/encryption.ts'
import type { StoredFile } from '../destination/destination.ts'

/**
 * A scheduled snapshot. Its name holds the cluster's fingerprint and the time:
 * `skein-1f0c62a9-20270301T020000Z.snapshot`.
 *
 * The name of a snapshot that followed a structural change ends with `Z-change.snapshot`. It is outside the schedule and does not
 * count towards `keep`.
 */
export interface StoredSnapshot extends StoredFile {
  takenMs: number
}

/**
 * Distinguishes clusters that share a destination. A keyring and its recovery key give the same fingerprint, which
 * reveals neither.
 */
export function clusterFingerprint(opener: DecryptionKey | KeySet): string {
  const source = 'clusterSeed' in opener ? (opener.recoveryPublicKey ?? opener.clusterSeed) : opener.publicKey
  return createHash('sha256').update(`skein snapshots ${source}`).digest('hex').slice(0, 8)
}

/** One fingerprint, or all that a cluster has had. */
export type Marks = string | readonly string[]

/** The fingerprints of the snapshots that a key decrypts, oldest first. A key rotation can change the fingerprint. */
export function clusterFingerprints(opener: DecryptionKey): string[] {
  if (!('clusterSeed' in opener)) return [clusterFingerprint(opener)]
  return keySets(opener).flatMap((set) => [
    ...(set.isRecoveryKeyAdded ? [clusterFingerprint({ ...set, recoveryPublicKey: undefined })] : []),
    clusterFingerprint(set),
  ])
}

export function nameOf(mark: string, takenMs: number, isAfterChange = false): string {
  return `skein-${mark}-${new Date(takenMs).toISOString().slice(0, 19).replace(/[-:]/g, '')}Z${isAfterChange ? '-change' : ''}.snapshot`
}

export const followsChange = ({ name }: { name: string }): boolean => name.endsWith('-change.snapshot')

/**
 * Undefined if the file is not a snapshot of the cluster with the fingerprint `mark`. Without `mark`, any cluster
 * matches.
 */
export function takenMsOf(name: string, mark?: Marks): number | undefined {
  const [, found, year, month, day, hour, minute, second] =
    /^skein-([0-9a-f]{8})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z(?:-change)?\.snapshot$/.exec(name) ?? []
  if (found === undefined || ![mark ?? found].flat().includes(found)) return undefined
  return Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`) || undefined
}

/** The snapshots among files, newest first, each name once. */
export function snapshotsAmong(files: readonly StoredFile[], mark?: Marks): StoredSnapshot[] {
  const found = new Map<string, StoredSnapshot>()
  for (const { name, sizeBytes } of files) {
    const takenMs = takenMsOf(name, mark)
    if (takenMs !== undefined && !found.has(name)) found.set(name, { name, sizeBytes, takenMs })
  }
  return [...found.values()].sort((a, b) => b.takenMs - a.takenMs)
}
