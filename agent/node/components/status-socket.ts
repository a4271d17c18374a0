import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/running-features.ts'
import { serveStatus } from '../../framework/status.ts'

/** Answers `skein status`, from the first moment. */
export async function start({
  directory,
  running,
}: {
  directory: DataDirectory
  running: RunningFeatures
}): Promise<Started> {
  return serveStatus(directory.statusSocket, () => running.status())
}
