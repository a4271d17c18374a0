import { join } from 'node:path'
import { decodeManifest, manifestName } from '../hypercore-store/manifest.ts'
import type { MemberLogOptions } from './member-log-options.ts'
import { convertRaftLog } from './raft-log/convert.ts'
import { openStorage } from './storage.ts'

/**
 * Converts the storage engine's files and the Raft log, if an earlier release wrote them. No log may be open on the directory.
 *
 * Only the manifest is read to find that out, because opening the storage twice would slow every start. The manifest changes first,
 * so an interrupted conversion is finished by `RaftLog.open`.
 */
export async function convertDirectory(
  options: Pick<MemberLogOptions, 'directory' | 'secret' | 'logger'>,
): Promise<void> {
  const { directory, secret, logger } = options
  const path = join(directory, 'db', manifestName)
  const manifest = Bun.file(path)
  if (!(await manifest.exists()) || decodeManifest(Buffer.from(await manifest.bytes()), path).format !== 1) return
  const storage = openStorage(directory, logger)
  await convertRaftLog(storage, secret).finally(() => storage.close())
  logger.info('converted the log to the current storage format', { directory })
}
