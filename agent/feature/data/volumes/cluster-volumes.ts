import type { Client } from '../../../../api/client/client.ts'
import { Semaphore } from '../../../../mesh/concurrency/semaphore.ts'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import type { Tunnels } from '../../../../mesh/tunnel/tunnels.ts'
import { AdminRefusal, type AdminRegistry } from '../../../framework/admin-rpc.ts'
import type { Peer, PeerCall } from '../../../framework/peer-rpc.ts'
import { listVolumesCall } from '../../../worker/rpc.ts'
import {
  listTrashCall,
  purgeTrashedCall,
  takeOutTrashedCall,
  undeleteTrashedCall,
} from '../../../worker/volume/local-path/rpc.ts'
import type { UndeleteRequest } from '../../../worker/volume/local-path/undelete.ts'
import type { VolumeListing } from './listing.ts'
import { listCall, purgeCall, takeOutCall, undeleteCall } from './peer-rpc.ts'

const parallelRequests = 64

/** The volumes of all nodes. Nodes are asked on demand, and nothing is stored in the cluster. */
export interface ClusterVolumes {
  /** Asks all full peers, or these nodes. An edge node is asked only by name, because it could claim to have any PVC's data. */
  list(nodes?: readonly string[]): Promise<VolumeListing>
  undelete(node: string, request: UndeleteRequest): Promise<{ pvc: string }>
  purge(node: string, request: { id: string }): Promise<{ id: string }>
  /** Provides the API, which starts later. */
  connect(client: Client): void
}

interface Sources {
  nodeName: string
  tunnels: Tunnels
  members(): readonly Pick<Peer, 'name' | 'key'>[]
  edges(): readonly Pick<Peer, 'name' | 'key'>[]
  /** Reaches this node's worker, once that has started. */
  admin: Pick<AdminRegistry, 'call'>
}

export function serveClusterVolumes({ nodeName, tunnels, members, edges, admin }: Sources): ClusterVolumes {
  /** Serves the call, and returns a function that makes it on any node. */
  function route<Request, Response>(call: PeerCall<Request, Response>, local: (request: Request) => Promise<Response>) {
    call.serve(tunnels, local)
    return async (node: string, request: Request): Promise<Response> => {
      if (node === nodeName) return local(request)
      const member = [...members(), ...edges()].find(({ name }) => name === node)
      if (!member) throw new AdminRefusal(`${node} is not a node of this cluster`)
      return call.ask(tunnels, member.key, request)
    }
  }
  const listOn = route(listCall, async () => ({
    ...started(await admin.call(listVolumesCall)),
    ...started(await admin.call(listTrashCall)),
  }))
  const slots = new Semaphore(parallelRequests)
  async function listingOf(node: string): Promise<Partial<VolumeListing>> {
    try {
      const { folders, trash } = await slots.run(() => listOn(node, {}))
      return { volumes: folders.map((one) => ({ ...one, node })), trash: trash.map((one) => ({ ...one, node })) }
    } catch (error) {
      const message = error instanceof UnknownPurposeError ? 'it is still starting' : (error as Error).message
      return { unanswered: [{ node, reason: 'unreachable', message }] }
    }
  }
  const undeleteOn = route(undeleteCall, async (request) => started(await admin.call(undeleteTrashedCall, request)))
  const takeOutOn = route(takeOutCall, async (request) => started(await admin.call(takeOutTrashedCall, request)))
  let connected: Client | undefined
  /** An edge node may not create the PVC and the PV. If this node fails to create the PV, the folder stays as an orphan. */
  async function undeleteForEdge(node: string, request: UndeleteRequest): Promise<{ pvc: string }> {
    const { undelete } = await import('../../../worker/volume/local-path/undelete.ts')
    const { origin, directory } = await takeOutOn(node, { id: request.id, isDryRun: true })
    const takeOut = async (id: string) => void (await takeOutOn(node, { id, isDryRun: false }))
    const trash = { directory, takeOut, get: () => origin, add: async () => {} }
    return { pvc: await undelete(started(connected), node, trash, request) }
  }
  return {
    connect(client) {
      connected = client
    },
    async list(nodes) {
      const known = [...members(), ...(nodes ? edges() : [])]
      const all = [...new Set([nodeName, ...known.map(({ name }) => name)])].sort()
      const parts = await Promise.all(all.filter((name) => nodes?.includes(name) ?? true).map(listingOf))
      return {
        volumes: parts.flatMap(({ volumes = [] }) => volumes),
        trash: parts.flatMap(({ trash = [] }) => trash),
        unanswered: parts.flatMap(({ unanswered = [] }) => unanswered),
      }
    },
    undelete: (node, request) =>
      (edges().some(({ name }) => name === node) ? undeleteForEdge : undeleteOn)(node, request),
    purge: route(purgeCall, async (request) => started(await admin.call(purgeTrashedCall, request))),
  }
}

function started<Response>(response: Response | undefined): Response {
  if (response === undefined) throw new AdminRefusal('its container runtime has not started yet')
  return response
}
