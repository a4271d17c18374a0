import { serveAdmin } from '../../framework/admin-socket/server.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/running-features.ts'

/** Serves the features' admin calls to root on this machine. */
export async function start({
  directory,
  running,
}: {
  directory: DataDirectory
  running: RunningFeatures
}): Promise<Started> {
  return serveAdmin(directory.adminSocket, running.admin, () => running.starting)
}
