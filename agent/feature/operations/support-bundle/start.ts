import { existsSync } from 'node:fs'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import { ThreadCalls } from '../../../../mesh/thread/calls.ts'
import { startThread } from '../../../../mesh/thread/thread.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import { AdminRefusal, handle, needsFullPeer } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { RunningNode, Started } from '../../../framework/feature.ts'
import { field } from '../../../framework/request-schema.ts'
import { networkTransportsCall } from '../../../network/rpc.ts'
import type { Collection } from './collect.ts'
import { entryPage } from './entry-page.ts'
import { fetchReport, peerReportCall } from './peer-rpc.ts'
import { encodeReport, type LogLimits, limitFields } from './report.ts'
import { clusterReportCall, entriesCall, flushStoreCall, reportCall } from './rpc.ts'

interface Needs {
  options: { configFile?: string }
  directory: DataDirectory
  assignment: NodeAssignment
  mesh: NodeMesh
  cluster: ClusterView
  running: RunningNode
  log: Logger
}

export async function start(node: Needs): Promise<Started> {
  const { links, tunnels } = node.mesh
  const peers = { links, tunnels, members: () => node.cluster.membership.nodes }
  if (existsSync(node.directory.stateCopy)) {
    const { removeStateCopy } = await import('./state-copy.ts')
    await removeStateCopy(node.directory).catch(({ message }: Error) =>
      node.log.warn('the temporary files of a support bundle could not be removed', { error: message }),
    )
  }
  let isCollecting = false
  const ownReport = async (limits: LogLimits, isCluster = false): Promise<Uint8Array> => {
    if (isCollecting) throw new AdminRefusal('the node is collecting another support bundle; try again in a minute')
    isCollecting = true
    try {
      return await collectInThread(node, limits, isCluster)
    } finally {
      isCollecting = false
    }
  }
  peerReportCall.serveBytes(tunnels, async function* (request) {
    yield await ownReport(field.object(limitFields)(request, ''))
  })
  return {
    admin: [
      handle(entriesCall, ({ prefix, from }) => {
        if (node.cluster.store === undefined) throw new AdminRefusal(needsFullPeer)
        return entryPage(node.cluster.store, prefix, from)
      }),
      handle(clusterReportCall, async () => {
        const report = await ownReport({ sinceMs: 0, logBytes: 0 }, true).catch(({ message }: Error) =>
          encodeReport({ files: {}, notes: [`the files in cluster/ are missing: ${message}`] }),
        )
        return { names: peers.members().map(({ name }) => name), base64: Buffer.from(report).toString('base64') }
      }),
      handle(flushStoreCall, async () => node.cluster.store?.past.flush()),
      handle(reportCall, async ({ node: name, ...limits }, signal) => {
        if (name !== node.assignment.nodeName) return fetchReport(peers, name, limits, signal)
        return { state: 'collected' as const, base64: Buffer.from(await ownReport(limits)).toString('base64') }
      }),
    ],
  }
}

/** A component that hangs must not prevent the report that would explain it. */
function valueOrError(value: Promise<unknown>): Promise<unknown> {
  return within(10_000, value, () => new Error('no response within 10 s')).catch(({ message }) => ({ error: message }))
}

/** Redaction can take seconds of CPU time, which on the main thread would delay Raft. */
async function collectInThread(
  { directory, options, running, cluster, log }: Needs,
  limits: LogLimits,
  isCluster: boolean,
): Promise<Uint8Array> {
  const [status, network, flushed] = await Promise.all([
    valueOrError(running.status()),
    valueOrError(running.admin.call(networkTransportsCall, { isPassive: true })),
    valueOrError(Promise.resolve(cluster.store?.past.flush()).then(() => true)),
  ])
  const collection: Collection = {
    ...limits,
    directory,
    configFile: options.configFile,
    isCurrent: flushed === true,
    agentPid: process.pid,
    documents: { 'status.json': status, 'pod-network.json': network },
  }
  const thread = new ThreadCalls(
    startThread('agent/feature/operations/support-bundle/collect.worker.ts'),
    'support-bundle',
    log,
  )
  try {
    const late = () => new Error('the node did not finish its report within 70 s')
    return await within(70_000, thread.call<Uint8Array>('collect', collection, isCluster), late)
  } finally {
    thread.terminate()
  }
}
