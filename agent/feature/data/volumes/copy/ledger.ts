import type { Version } from '../decision/lineage.ts'
import type { Image } from '../image/image.ts'
import type { CopyRecord } from './decisions.ts'
import type { Freshness } from './lag.ts'

/** Stored in the image, so that a mirror has it too and a full resend replaces it with the snapshots. */
export interface Ledger {
  /** Oldest first. A snapshot is listed only once it is whole and on disk. Reading leaves out those that were deleted. */
  versions: Version[]
  /** Of a primary: the version from which `data` descends. Its snapshot may have been dropped. */
  head?: Version
  primary?: { epoch: number; copies: Record<string, CopyRecord>; currentUntilMs: Record<string, number> }
  /** Of a copy: the version to promote, unless a newer set is complete. */
  settled?: string
  freshness?: Freshness
  /** The last epoch with whose primary the versions were compared. */
  comparedEpoch?: number
  /** The last version that was kept as diverged, so that it is not kept again after it was purged. */
  lastDiverged?: string
  scrubbedAtMs?: number
  /** The last scrub found errors that it could not repair. */
  isDamaged?: boolean
}

/** Fails if the image is not mounted. */
export async function readLedger(image: Image): Promise<Ledger> {
  const ledger: Ledger = JSON.parse((await image.readLedger()) ?? '{"versions":[]}')
  const present = await image.snapshotNames()
  return { ...ledger, versions: ledger.versions.filter(({ name }) => present.includes(name)) }
}

export async function writeLedger(image: Image, ledger: Ledger): Promise<void> {
  await image.writeLedger(JSON.stringify(ledger))
}
