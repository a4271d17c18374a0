import { join } from 'node:path'
import { unpackOnce } from './unpack-once.ts'

/** A nested archive in the payload, so that a node without mirrored volumes never unpacks DRBD's tools. */
export const drbdArchive = 'drbd.tar.zst'

export type DrbdPrograms = Record<'drbdsetup' | 'drbdmeta', string>

export const drbdProgramsIn = (workerDirectory: string): DrbdPrograms => ({
  drbdsetup: join(workerDirectory, 'drbd-utils/bin/drbdsetup'),
  drbdmeta: join(workerDirectory, 'drbd-utils/bin/drbdmeta'),
})

export async function unpackDrbd(
  payload: { path(name: string): string },
  workerDirectory: string,
): Promise<DrbdPrograms> {
  await unpackOnce(payload.path(drbdArchive), join(workerDirectory, 'drbd-utils'))
  return drbdProgramsIn(workerDirectory)
}
