import type { Role } from '../../../mesh/link/links.ts'
import { needsFullPeer } from '../../framework/admin-rpc.ts'
import { serveAdmin } from '../../framework/admin-socket/server.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'

/** Serves the features' admin calls to root on this machine. */
export async function start({
  directory,
  running,
  role,
}: {
  directory: DataDirectory
  running: RunningFeatures
  role: Role
}): Promise<Started> {
  const unknownReason = () => {
    const failed = running.inactive.filter(({ state }) => state === 'failed').map(({ name }) => name)
    if (failed.length === 0) return role === 'edge' ? needsFullPeer : undefined
    return `this command is not available here, and these features have failed on this node: ${failed.join(', ')}. See skein status, or use ${role === 'edge' ? 'a full peer' : 'another node'}`
  }
  return serveAdmin(directory.adminSocket, running.admin, () => running.starting, unknownReason)
}
