import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { type NodeStatus, serveStatus } from '../../../framework/status.ts'
import type { Warning } from '../../../framework/warning.ts'
import { type ClusterHealth, healthCall } from '../cluster-health/index.ts'
import { RestartRequested } from '../upgrade/index.ts'
import { nodeRemoved } from './warnings.ts'

interface Needs {
  assignment: NodeAssignment
  directory: DataDirectory
  running: RunningNode
  log: Logger
  stopPods(): Promise<void>
}

/** Other warnings describe the node as a member that has lost its quorum, and their advice would do harm. */
const shownCodes = new Set([nodeRemoved.kind.code, 'rejoin-pending'])

export async function start({ assignment, directory, running, log, stopPods }: Needs): Promise<Started> {
  const { notice } = assignment
  // This start has completed a rejoin or a recovery.
  if (notice === undefined) throw new RestartRequested()
  let pods = 'It is stopping its pods'
  const reconciler = new Reconciler({
    async reconcile() {
      await stopPods()
      pods = 'It runs no pods and serves no address'
    },
    failed({ message }) {
      pods = `Its pods could not be stopped (${message})`
      log.error('the pods were not stopped; trying again', { error: message })
    },
    retry: { firstMs: 1000, maxMs: 60_000 },
  })
  const warning = (): Warning => nodeRemoved(notice, pods, directory.volumes)
  return {
    ...serveStatus(directory.statusSocket, async () => reducedStatus(await running.status())),
    runnables: [{ runsOn: 'every-node', reconciler, firstDelayMs: 0 }],
    warnings: () => [warning()],
    admin: [handle(healthCall, async () => healthOf(assignment, warning()))],
  }
}

function reducedStatus({ node, cluster, pid, version, startedAt, warnings: all = [] }: NodeStatus): NodeStatus {
  const warnings = all.filter(({ code }) => shownCodes.has(code))
  const remarks = warnings.map(({ line }) => line)
  return { node, cluster, pid, version, startedAt, ready: false, isRemoved: true, parts: [], warnings, remarks }
}

function healthOf({ clusterName, nodeName }: NodeAssignment, warning: Warning): ClusterHealth {
  const { code, subject, severity, text, remedy } = warning
  return {
    cluster: clusterName,
    node: nodeName,
    time: new Date().toISOString(),
    state: 'critical',
    hasQuorum: false,
    isRemoved: true,
    sites: [],
    incidents: [
      {
        id: code,
        kind: 'other',
        code,
        subject,
        severity,
        state: 'open',
        acknowledged: false,
        title: text,
        remedy,
        nodes: [nodeName],
        sites: [],
        consequences: [],
        details: [{ code, subject, node: nodeName, text }],
      },
    ],
    unknown: [],
    risks: [],
    losses: [],
  }
}
