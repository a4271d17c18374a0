import { Semaphore } from '../../../mesh/concurrency/semaphore.ts'
import { UnknownPurposeError } from '../../../mesh/tunnel/refusal.ts'
import type { Tunnels } from '../../../mesh/tunnel/tunnels.ts'
import { AdminRefusal, type AdminRegistry } from '../../framework/admin-rpc.ts'
import type { Peer, PeerCall } from '../../framework/peer-rpc.ts'
import { listVolumesCall } from '../../worker/rpc.ts'
import { listTrashCall, purgeTrashedCall, undeleteTrashedCall } from '../../worker/volume/local-path/rpc.ts'
import type { UndeleteRequest } from '../../worker/volume/local-path/undelete.ts'
import type { VolumeListing } from './listing.ts'
import { listCall, purgeCall, undeleteCall } from './peer-rpc.ts'

const parallelRequests = 64

/** The volumes of all nodes. Nodes are asked on demand, and nothing is stored in the cluster. */
export interface ClusterVolumes {
  /** Asks all members, or those among `nodes`. */
  list(nodes?: readonly string[]): Promise<VolumeListing>
  undelete(node: string, request: UndeleteRequest): Promise<{ pvc: string }>
  purge(node: string, request: { id: string }): Promise<{ id: string }>
}

interface Sources {
  nodeName: string
  tunnels: Tunnels
  members(): readonly Pick<Peer, 'name' | 'key'>[]
  /** Reaches this node's worker, once that has started. */
  admin: Pick<AdminRegistry, 'call'>
}

export function serveClusterVolumes({ nodeName, tunnels, members, admin }: Sources): ClusterVolumes {
  /** Serves the call, and returns a function that makes it on any node. */
  function route<Request, Response>(call: PeerCall<Request, Response>, local: (request: Request) => Promise<Response>) {
    call.serve(tunnels, local)
    return async (node: string, request: Request): Promise<Response> => {
      if (node === nodeName) return local(request)
      const member = members().find(({ name }) => name === node)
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
      if (error instanceof UnknownPurposeError)
        return {
          unanswered: [{ node, reason: 'older-release', message: 'it runs an older release, which has no trash' }],
        }
      return { unanswered: [{ node, reason: 'unreachable', message: (error as Error).message }] }
    }
  }
  return {
    async list(nodes) {
      const all = [...new Set([nodeName, ...members().map(({ name }) => name)])].sort()
      const parts = await Promise.all(all.filter((name) => nodes?.includes(name) ?? true).map(listingOf))
      return {
        volumes: parts.flatMap(({ volumes = [] }) => volumes),
        trash: parts.flatMap(({ trash = [] }) => trash),
        unanswered: parts.flatMap(({ unanswered = [] }) => unanswered),
      }
    },
    undelete: route(undeleteCall, async (request) => started(await admin.call(undeleteTrashedCall, request))),
    purge: route(purgeCall, async (request) => started(await admin.call(purgeTrashedCall, request))),
  }
}

function started<Response>(response: Response | undefined): Response {
  if (response === undefined) throw new AdminRefusal('its container runtime has not started yet')
  return response
}
