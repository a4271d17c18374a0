import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { decodeHeader, decodeRows, type ImageHeader } from '../../../../../mesh/store/image/image.ts'
import { decodeImage } from '../../../../../mesh/store/image/image-file.ts'
import type { Store } from '../../../../../mesh/store/store.ts'
import { View } from '../../../../../mesh/store/view/view.ts'
import { decryptSnapshot } from '../archive/encryption.ts'

interface Cluster {
  store: Pick<Store, 'list'>
  liveKeyring: LiveKeyring
  log: Logger
}

/** Counts of keys. */
export interface TestRestore {
  restored: number
  /** The keys that have not changed since the snapshot. Zero if the cluster was restored or recovered since, or this node lags. */
  compared: number
}

/**
 * Restores an encrypted snapshot into an in-memory database, reads it as a start would, and compares it with the
 * running cluster. Every key that has not changed since must be present and equal. Throws otherwise.
 */
export async function testRestore(
  file: AsyncIterable<Uint8Array>,
  { store, liveKeyring: { current: keyring }, log }: Cluster,
): Promise<TestRestore> {
  const view = await View.open(':memory:', log)
  const hashes = new Map<string, bigint>()
  let header: ImageHeader | undefined
  let hasKeyring = false
  try {
    for await (const section of decodeImage(decryptSnapshot(file, keyring))) {
      header ??= decodeHeader(section)
      hasKeyring ||= section.kind === 'keyring'
      if (section.kind === 'entries') await view.importRows('entries', decodeRows(section))
    }
    for await (const page of view.entries()) for (const entry of page) hashes.set(entry.key, hashOf(entry))
  } finally {
    await view.close()
  }
  if (header === undefined || !hasKeyring) throw new Error("the backup does not contain the cluster's keys")
  const isComparable = header.about.generation === keyring.operations.generation
  return { restored: hashes.size, compared: isComparable ? await compare(store, hashes, header.position.revision) : 0 }
}

async function compare(store: Cluster['store'], hashes: Map<string, bigint>, revision: number): Promise<number> {
  let compared = 0
  for (let from: string | undefined = ''; from !== undefined;) {
    const { entries, next, revision: applied } = await store.list('', { from, limit: 500 })
    // Another node's snapshot can arrive before its last writes do.
    if (applied < revision) return 0
    for (const entry of entries) {
      if (entry.revision > revision) continue
      if (hashes.get(entry.key) !== hashOf(entry))
        throw new Error(`${entry.key} differs between the backup and the cluster`)
      compared++
    }
    from = next
    // Yields to the event loop between pages.
    await new Promise(setImmediate)
  }
  return compared
}

function hashOf({ value, revision }: { value: Uint8Array; revision: number }): bigint {
  return Bun.hash.wyhash(value, BigInt(revision))
}
