import type { DataDirectory } from '../../framework/data-directory.ts'
import { part } from '../../framework/feature.ts'
import { serveStatus } from '../../framework/status.ts'
import type { RunningParts } from '../running-parts.ts'

/** Answers `skein status`, from the first moment. */
export const statusSocket = part({
  start: async ({ directory, parts }: { directory: DataDirectory; parts: RunningParts }) =>
    serveStatus(directory.statusSocket, () => parts.status()),
})
