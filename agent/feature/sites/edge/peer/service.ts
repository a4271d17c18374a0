import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../../api/local/local-api.ts'
import { nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { missedPulseMs } from '../../../../../mesh/clock/mesh-timing.ts'
import { noticeKeyOf } from '../../../../../mesh/identity/removal/notice.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { addressDown } from '../../../network/addresses/index.ts'
import { edgeSilent, edgeWarnings } from '../protocol/warnings.ts'
import { ApiTunnels, type PeerSources } from './api-tunnels.ts'
import { LivenessReports } from './liveness-reports.ts'
import { EdgeProbes, respondsToProbe } from './probes.ts'
import { EdgeSessions } from './sessions.ts'

/** An idle learner hears the leader only at each pulse. */
const leaderSilenceMs = missedPulseMs + 5000

/** Everything that a full peer does for edge nodes. */
export class EdgeService {
  readonly sessions: EdgeSessions
  readonly liveness: LivenessReports
  readonly #tunnels: ApiTunnels
  readonly #node: PeerSources
  readonly #nodes: Informer<Node>

  constructor(node: PeerSources & { localApi: LocalApi }) {
    const { mesh, log } = node
    const { consensus } = mesh
    const { membership, store } = node.cluster
    const hasLeader = () => consensus.leadership.leader !== null && consensus.leaderSilenceMs < leaderSilenceMs
    this.#node = node
    this.#tunnels = new ApiTunnels(node)
    this.liveness = new LivenessReports(mesh, log)
    this.sessions = new EdgeSessions({
      membership,
      log,
      revision: () => store.revision,
      recoveryPublicKey: () => node.liveKeyring.current.recoveryPublicKey,
      noticeKey: () => noticeKeyOf(node.liveKeyring.current),
      status: () => ({
        timeMs: Math.round(mesh.clock.nowMs()),
        level: mesh.featureLevel,
        // The leader believes this peer's report of edge nodes only while this peer is alive itself.
        hasLeader: mesh.isAlive && hasLeader(),
      }),
      heard: (edge) => this.liveness.heard(edge),
      setEdges: (edges) => mesh.setEdges(edges),
    })
    this.#nodes = createInformer(node.localApi.client('system:skein:edge'), nodes, { log })
    const probes = new EdgeProbes({
      node: (name) => this.#nodes.get(name),
      session: (name) => this.sessions.channels.get(membership.edges.find((edge) => edge.name === name)?.key ?? ''),
      responds: (edge) => respondsToProbe(mesh, edge),
      failed: (edge) => this.liveness.failedProbe(edge),
      monotonicMs: () => mesh.clock.monotonicMs(),
      log,
    })
    this.#nodes.addHandler({ updated: (previous, reporter) => void probes.nodeUpdated(previous, reporter) })
  }

  membersChanged(): void {
    this.#tunnels.membersChanged()
    this.sessions.membersChanged()
  }

  warnings(): Warning[] {
    const { edges, gone } = this.#node.cluster.membership
    return edges.flatMap(({ key, name }) => {
      if (gone.includes(key)) return edgeSilent(name)
      // An edge node reports the outages of its addresses in full.
      const codes = this.sessions.followers.get(key)?.warnings.filter((code) => code !== addressDown.kind.code) ?? []
      return codes.length > 0 ? edgeWarnings(name, codes) : []
    })
  }

  async stop(): Promise<void> {
    this.#nodes.stop()
    this.liveness.stop()
    this.sessions.stop()
    await this.#tunnels.stop()
  }
}
