import type { LocalApi } from '../../../../api/local/local-api.ts'
import { notFound, tooManyRequests } from '../../../../api/object/status.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'
import { OwnerCounts } from '../../../../mesh/concurrency/owner-counts.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ListLogFiles } from '../../../worker/log/log-file.ts'
import type { SearchedNodes } from './cluster-search.ts'
import { type NodeItem, searchStream } from './peer-rpc.ts'
import { type Query, queryOf } from './query.ts'
import { type LogRequest, logSearchCall } from './rpc.ts'
import type { LogBatch } from './shared/results.ts'

const maxSearchesOfNamespace = 8
/** Beyond this, only a namespace without a search may start one. */
const maxSearches = 24

interface Needs {
  options: { disablesWorker?: boolean }
  mesh: NodeMesh
  cluster: ClusterView
  assignment: NodeAssignment
  /** Absent on an edge node. */
  localApi?: LocalApi
}

export async function start(node: Needs): Promise<Started<{ serveLogs(listFiles: ListLogFiles): void }>> {
  const { options, mesh, cluster, assignment, localApi } = node
  let listFiles: ListLogFiles | undefined = options.disablesWorker ? async () => ({ files: [], gaps: [] }) : undefined
  async function* searchHere(query: Query, signal: AbortSignal): AsyncGenerator<NodeItem[]> {
    if (!listFiles) throw new Error('its container runtime has not started')
    yield* (await import('./node-search.ts')).searchNode(listFiles, query, signal)
  }
  searchStream.serve(mesh.tunnels, searchHere)
  const nodes: SearchedNodes = {
    names: () => cluster.membership.nodes.map(({ name }) => name),
    async *ask(name, query, signal) {
      const { key } = cluster.membership.nodes.find((member) => member.name === name)!
      if (name !== assignment.nodeName) yield* searchStream.ask(mesh.tunnels, key, query, signal)
      else for await (const items of searchHere(query, signal)) yield* items
    },
  }
  return {
    gives: {
      serveLogs(ofWorker) {
        listFiles = ofWorker
      },
    },
    admin: localApi ? [handle(logSearchCall, searchHandler(nodes, localApi))] : [],
  }
}

function searchHandler(nodes: SearchedNodes, { registry }: LocalApi) {
  const running = new OwnerCounts()
  let runningCount = 0
  const uidOf = (name: string): string | undefined =>
    registry.peek(registry.definitionOf(namespaces), '', name)?.object.metadata.uid
  return async function* (request: LogRequest, signal: AbortSignal): AsyncGenerator<LogBatch> {
    const { namespace = 'default' } = request
    const uid = uidOf(namespace)
    if (uid === undefined) throw notFound(namespaces, namespace)
    const query = queryOf({ ...request, namespace }, uid)
    if (running.of(namespace) >= (runningCount < maxSearches ? maxSearchesOfNamespace : 1))
      throw tooManyRequests(`too many log searches are in progress in the namespace ${namespace}: stop one, or wait`, 1)
    running.add(namespace, 1)
    runningCount++
    try {
      const { ClusterSearch } = await import('./cluster-search.ts')
      let isFirst = true
      for await (const batch of new ClusterSearch(nodes, query).batches(signal)) {
        if (isFirst || batch.lines.length + batch.notices.length > 0) yield batch
        if (uidOf(namespace) !== uid) throw new AdminRefusal(`the namespace ${namespace} was deleted`)
        isFirst = false
      }
    } finally {
      running.add(namespace, -1)
      runningCount--
    }
  }
}
