import type CoreStorage from 'hypercore-storage'
import { removeOrphans } from '../internals/hypercore-storage.ts'
import { readCoreLog, removeCoreLog } from './core-log.ts'
import { LogRecords } from './log-records.ts'

/**
 * Converts the Raft log of an earlier release, or finishes an interrupted conversion. One atomic batch copies term, vote and entries.
 * From then on only the copy counts, and the old cores are deleted. No core may be created meanwhile.
 */
export async function convertRaftLog(storage: CoreStorage, secret: Uint8Array): Promise<void> {
  const records = await LogRecords.in(storage, secret)
  const old = (await records.cluster()) === undefined ? await readCoreLog(storage, secret) : undefined
  if (old !== undefined) await records.create(old)
  await removeCoreLog(storage, secret)
  await removeOrphans(storage)
}
