import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'
import { serveStatus } from '../../framework/status.ts'

/** Serves `skein status` from the beginning of the node's start. */
export async function start({
  directory,
  running,
}: {
  directory: DataDirectory
  running: RunningFeatures
}): Promise<Started> {
  return serveStatus(directory.statusSocket, () => running.status())
}
