import type { AuditLog } from '../../../api/server/audit/audit.ts'
import type { Role } from '../../../mesh/link/links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../cluster/cluster.ts'
import type { AdminNode } from '../../framework/admin-api/dispatch.ts'
import { forwardCall, serveForwardedCalls } from '../../framework/admin-api/forward.ts'
import { handle, needsFullPeer } from '../../framework/admin-rpc.ts'
import { serveAdmin } from '../../framework/admin-socket/server.ts'
import { runAs } from '../../framework/author/command-author.ts'
import { removedReason } from '../../framework/command/no-node.ts'
import { executableCall, nodeNameCall } from '../../framework/command/rpc.ts'
import type { DataDirectory } from '../../framework/data-directory.ts'
import type { Started } from '../../framework/feature.ts'
import type { RunningFeatures } from '../../framework/lifecycle/running-features.ts'
import { keyWriter } from '../../framework/state/store-keys.ts'
import { UploadReceiver, uploadsIn } from '../../framework/upload/receive.ts'
import { withoutToken } from '../../payload/packed-token.ts'
import { auditRootCall } from './root-audit.ts'
import { adminKeys } from './state.ts'

interface Needs {
  options: { disablesWorker?: boolean }
  directory: DataDirectory
  running: RunningFeatures
  role: Role
  assignment: NodeAssignment
  mesh: NodeMesh
  cluster: ClusterView
  /** An edge node has none. */
  auditFiles?: AuditLog
  log: Logger
}

/** Serves the features' admin calls to root on this machine and to full peers. The API server serves them to users. */
export async function start(node: Needs): Promise<Started<{ adminNode: AdminNode }>> {
  const { running, mesh, auditFiles, log } = node
  const peers = { tunnels: mesh.tunnels, members: () => node.cluster.membership.nodes }
  const adminNode: AdminNode = {
    registry: running.admin,
    name: node.assignment.nodeName,
    starting: () => running.starting,
    unknownReason: () => unknownReason(node),
    forward: node.role === 'edge' ? undefined : (...call) => forwardCall(peers, ...call),
    record: historyWriter(node),
    auditRoot(call) {
      if (auditFiles) return auditRootCall(auditFiles, mesh.clock, call)
      return (failure) => log.info('root ran a command', { call: call.text, error: failure?.message })
    },
  }
  const { stop } = serveAdmin(node.directory.adminSocket, running.admin, adminNode)
  serveForwardedCalls(mesh.tunnels, adminNode)
  const uploads = new UploadReceiver(uploadsIn(node.directory.run), log)
  await uploads.sweep()
  return {
    gives: { adminNode },
    admin: [
      handle(nodeNameCall, () => node.assignment.nodeName),
      handle(executableCall, () => withoutToken('/proc/self/exe')),
      ...uploads.handlers,
    ],
    stop() {
      uploads.stop()
      return stop()
    },
  }
}

function unknownReason({ options, running, role, assignment }: Needs): string | undefined {
  if (assignment.notice !== undefined) return removedReason
  const failed = running.inactive.filter(({ state }) => state === 'failed').map(({ name }) => name)
  if (failed.length === 0 && options.disablesWorker)
    return 'this command is not available on a node with --disable-worker'
  if (failed.length === 0) return role === 'edge' ? needsFullPeer : undefined
  return `this command is not available here, and these features have failed on this node: ${failed.join(', ')}. See skein status, or use ${role === 'edge' ? 'a full peer' : 'another node'}`
}

/** The command does not wait for the entry, because it must also work without quorum. */
function historyWriter({ cluster: { store }, mesh, log }: Needs): AdminNode['record'] {
  if (!store) return undefined
  const write = keyWriter(adminKeys, store, mesh.links.self)
  return (author) => {
    const change = {
      key: `${adminKeys.prefix}last-change`,
      value: Buffer.from(JSON.stringify({ call: author.action })),
    }
    runAs(author, () => write([change])).catch((error: Error) =>
      log.info('a command is only in the audit log, not in the history', { call: author.action, error: error.message }),
    )
  }
}
