import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { AuditFiles } from './audit-files.ts'
import { clusterEvents, serveEvents } from './cluster-events.ts'
import type { auditFlags } from './flags.ts'
import { auditEventsCall } from './rpc.ts'

interface Needs {
  options: ValueOf<typeof auditFlags>
  directory: DataDirectory
  mesh: Mesh
  assignment: NodeAssignment
  log: Logger
}

/** Opens this node's audit log, which the API server writes, and serves queries over the logs of all nodes. */
export async function start({
  options,
  directory,
  mesh,
  assignment,
  log,
}: Needs): Promise<Started<{ auditFiles: AuditFiles }>> {
  const auditFiles = new AuditFiles(directory.audit, options.auditLimits, log.child('audit'))
  const { tunnels } = mesh
  serveEvents(tunnels, auditFiles)
  const cluster = { tunnels, nodeName: assignment.nodeName, members: () => mesh.roster.members }
  return {
    gives: { auditFiles },
    stop: () => auditFiles.stop(),
    warnings: () => auditFiles.warnings,
    admin: [
      handle(auditEventsCall, (query, signal) => {
        if (query.since !== undefined && !(/^\d{4}-\d\d/.test(query.since) && Date.parse(query.since) >= 0))
          throw new AdminRefusal('since must be a time such as 2030-01-31T08:00:00Z')
        return asLines(clusterEvents(cluster, auditFiles, query, signal))
      }),
    ],
  }
}

async function* asLines(events: ReturnType<typeof clusterEvents>): AsyncGenerator<Uint8Array> {
  for await (const told of events) {
    const node = `{"node":${JSON.stringify(told.node)},`
    // Inserts `node` as the first field of the event's JSON object, without parsing the event.
    yield Buffer.from(`${node}${'line' in told ? told.line.slice(1) : `"problem":${JSON.stringify(told.problem)}}`}\n`)
  }
}
