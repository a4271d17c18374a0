import { X509Certificate } from 'node:crypto'
import { statfsSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import type { Keyring } from '../../../mesh/identity/keyring.ts'
import type { Warning } from '../../framework/warning.ts'
import { diskSpaceLow } from './warnings.ts'

/** Resources that can run out or expire. This is the `upkeep` field of the status. */
export interface Upkeep {
  freeBytes: number
  totalBytes: number
  /** When the cluster CA expires, in ISO 8601. No certificate of the cluster is trusted after that. */
  authorityEnds: string
  /** A recovery key was created that decrypts this cluster's snapshots. */
  hasRecoveryKey: boolean
}

declare module '../../framework/status.ts' {
  interface NodeStatus {
    /** Free disk space and key expiry, once this node is in a cluster. */
    upkeep?: Upkeep
  }
}

/** With less free space, a log or an image could fill the disk before an administrator reacts. */
const scarceBytes = 1e9

export async function readUpkeep(dataDirectory: string, keyring: Keyring): Promise<Upkeep> {
  const { bavail, blocks, bsize } = await statfs(dataDirectory)
  return {
    freeBytes: bavail * bsize,
    totalBytes: blocks * bsize,
    authorityEnds: new Date(new X509Certificate(keyring.authority.certificatePem).validTo).toISOString(),
    hasRecoveryKey: keyring.recoveryPublicKey !== undefined,
  }
}

export function lacksSpace(dataDirectory: string): boolean {
  try {
    const { bavail, bsize } = statfsSync(dataDirectory)
    return bavail * bsize < scarceBytes
  } catch {
    // A disk that has failed has its own warning.
    return false
  }
}

/** Pure. */
export function upkeepWarnings({ freeBytes }: Pick<Upkeep, 'freeBytes'>): Warning[] {
  return freeBytes < scarceBytes ? [diskSpaceLow(freeBytes)] : []
}
