import { type DecryptionKey, decryptSnapshot } from '../archive/encryption.ts'
import type { Destination, StoredFile } from '../destination/destination.ts'
import { clusterFingerprints, snapshotsAmong } from './name.ts'

/** Less than the error of a hardware clock that is set to local time. */
const toleranceMs = 10 * 60_000

/**
 * The fingerprints under which a key's snapshots are stored. A keyring that was copied before its cluster got a recovery key does not
 * know the later fingerprint, so it is tried on the newest snapshot of each.
 */
export async function fingerprintsIn(
  destination: Pick<Destination, 'read'>,
  files: readonly StoredFile[],
  opener: DecryptionKey,
): Promise<string[]> {
  const found = clusterFingerprints(opener)
  if (!('clusterSeed' in opener) || opener.recoveryPublicKey !== undefined) return found
  for (const [fingerprint, [newest]] of Map.groupBy(snapshotsAmong(files), ({ name }) => name.split('-')[1]!)) {
    try {
      for await (const _ of decryptSnapshot(destination.read(newest!.name), opener)) break
      found.push(fingerprint)
    } catch {
      // It is another cluster's, or unreadable. `newestFor` warns if it is the newest.
    }
  }
  return found
}

/** The name of the newest snapshot with one of these fingerprints. Throws with advice. */
export function newestFor(
  fingerprints: readonly string[],
  files: readonly StoredFile[],
  nowMs: number,
  warn?: (text: string) => void,
): string {
  const [newest] = snapshotsAmong(files, fingerprints)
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
