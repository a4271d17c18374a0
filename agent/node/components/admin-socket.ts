import { serveAdmin } from '../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import { part } from '../../framework/feature.ts'
import type { RunningParts } from '../running-parts.ts'

/** Answers this machine's root with what the parts answer. */
export const adminSocket = part({
  start: async ({ directory, parts }: { directory: DataDirectory; parts: RunningParts }) =>
    serveAdmin(directory.adminSocket, parts.admin, () => parts.starting),
})
