import { X509Certificate } from 'node:crypto'
import { statfs } from 'node:fs/promises'
import type { Keyring } from '../../../mesh/identity/keyring.ts'
import type { Warning } from '../../framework/warning.ts'
import { diskSpaceLow } from './warnings.ts'

/** What a node stands on, and what runs out with time. */
export interface Upkeep {
  freeBytes: number
  totalBytes: number
  /** ISO time: nothing in the cluster is trusted after it. */
  authorityEnds: string
  /** Somebody was given a key that opens this cluster's snapshots. */
  hasRecoveryKey: boolean
}

declare module '../../framework/status.ts' {
  interface NodeStatus {
    /** Free disk space and key expiry, once this node is in a cluster. */
    upkeep?: Upkeep
  }
}

/** Below it there is no room for what may come before a person looks again: a log, an image. */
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

/** Pure. */
export function upkeepWarnings({ freeBytes }: Upkeep): Warning[] {
  return freeBytes < scarceBytes ? [diskSpaceLow(freeBytes)] : []
}
