import type { SiteSwitch } from '../../../api/client/site-switch.ts'
import type { LocalApi } from '../../../api/local/local-api.ts'
import { isShuttingDown, staysOn } from '../../../api/object/capabilities.ts'
import { siteOf } from '../../../api/object/site.ts'
import { nodes } from '../../../api/schema/generated/resources.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Mesh, NodeMesh } from '../../../mesh/node/index.ts'
import type { NetworkAccess } from '../../network/network-access.ts'
import type { Departure } from '../../worker/shutdown/leave.ts'
import { isReplaced, planMoves } from './moves.ts'

interface Needs {
  assignment: { nodeName: string }
  mesh: NodeMesh
  siteSwitch: SiteSwitch
  networkAccess?: NetworkAccess
  /** Absent on an edge node, which therefore moves no pods. */
  localApi?: LocalApi
  log: Logger
}

export function departureOf({
  assignment: { nodeName },
  mesh,
  siteSwitch,
  networkAccess,
  localApi,
  log,
}: Needs): Departure {
  const view = () => (siteSwitch.isOnBranch ? siteSwitch.branchView : localApi?.registry.view())
  const nodeNamed = (name = ''): Node => (view()?.get(nodes, '', name)?.object ?? {}) as Node
  /** Without a voter in this site, the agent's stop chooses the successor. */
  const handOverLeadership = ({ consensus, links }: Mesh): void => {
    const { role, configuration } = consensus.status
    const successor = links.status().find(({ peer, state }) => {
      const node = nodeNamed(mesh.nameOf(peer))
      const isNeighbour = staysOn(node) && siteOf(node) === siteOf(nodeNamed(nodeName))
      return state === 'connected' && configuration.voters.includes(peer) && isNeighbour
    })?.peer
    if (role === 'leader' && successor && consensus.log.transferLeadership(successor) === undefined)
      log.info('handing leadership over, because the server is shutting down', { to: mesh.nameOf(successor) })
  }
  return {
    divert(isOn) {
      networkAccess?.setShuttingDown(isOn)
      if (isOn && view() && !siteSwitch.isOnBranch) handOverLeadership(mesh as Mesh)
    },
    isAnnounced: () => !view() || isShuttingDown(nodeNamed(nodeName)),
    movable: (pods) =>
      isShuttingDown(nodeNamed(nodeName)) ? planMoves(view()!, nodeName, pods, siteSwitch.isOnBranch) : [],
    isReplaced: (pod) => !view() || isReplaced(view()!, pod),
  }
}
