import type { DecryptionKey } from '../archive/encryption.ts'
import type { StoredFile } from '../destination/destination.ts'
import { clusterFingerprints, snapshotsAmong } from './name.ts'

/** Less than the error of a hardware clock that is set to local time. */
const toleranceMs = 10 * 60_000

/** The name of the newest snapshot of the cluster that this key belongs to. Throws with advice. */
export function newestFor(
  opener: DecryptionKey,
  files: readonly StoredFile[],
  nowMs: number,
  warn?: (text: string) => void,
): string {
  const [newest] = snapshotsAmong(files, clusterFingerprints(opener))
  if (newest === undefined) {
    const others = snapshotsAmong(files).length
    throw new Error(
      others === 0
        ? 'it contains no backups'
        : 'its backups and this recovery key belong to different clusters, or the key was replaced',
    )
  }
  const latest = snapshotsAmong(files)[0]!
  if (latest.takenMs > newest.takenMs) {
    warn?.(
      `${latest.name} is newer than ${newest.name}, but needs another key: unless it belongs to another cluster, restore with the key from the last key rotation instead`,
    )
  }
  if (newest.takenMs < nowMs + toleranceMs) return newest.name
  throw new Error(`${newest.name} is dated in the future: set this machine's clock, or name the file to restore`)
}
