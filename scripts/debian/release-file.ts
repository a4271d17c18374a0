/** A suite's signed release file, `InRelease`, which has the checksums of its package indexes. */

import { type Key, readCleartextMessage, verify } from 'openpgp'

export interface ReleaseFile {
  isExpired: boolean
  /** The SHA-256 of each index, by its path below `dists/SUITE/`. */
  indexes: Map<string, string>
}

/** Throws unless one of `keys` signed the file, and signed it for this suite. */
export async function verifyReleaseFile(text: string, suite: string, keys: Key[]): Promise<ReleaseFile> {
  let signed: string
  try {
    const message = await readCleartextMessage({ cleartextMessage: text })
    // No date: a machine with a slow clock would take a fresh signature for one from the future.
    const { data, signatures } = await verify({ message, verificationKeys: keys, date: null })
    await Promise.any(signatures.map(({ verified }) => verified))
    signed = data
  } catch {
    throw new Error(`its release file for ${suite} is not signed by Debian`)
  }
  const field = (name: string) => new RegExp(`^${name}: (.+)$`, 'm').exec(signed)?.[1]?.trim()
  if (field('Codename') !== suite) throw new Error(`its release file for ${suite} belongs to ${field('Codename')}`)
  const sums = signed.matchAll(/^ ([0-9a-f]{64}) +\d+ (\S+)/gm)
  return {
    isExpired: Date.parse(field('Valid-Until') ?? '') < Date.now(),
    indexes: new Map(Array.from(sums, ([, sha256, path]) => [path!, sha256!])),
  }
}
