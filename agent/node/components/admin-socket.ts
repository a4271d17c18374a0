import { serveAdmin } from '../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningParts } from '../running-parts.ts'

/** Answers this machine's root with what the parts answer. */
export async function start({ directory, parts }: { directory: DataDirectory; parts: RunningParts }): Promise<Started> {
  return serveAdmin(directory.adminSocket, parts.admin, () => parts.starting)
}
