import type { Warning } from '../../../../framework/warning.ts'
import { edgeSilent, edgeWarnings } from '../protocol/warnings.ts'
import { ApiTunnels, type PeerSources } from './api-tunnels.ts'
import { LivenessReports } from './liveness-reports.ts'
import { EdgeSessions } from './sessions.ts'

/** An idle learner hears the leader every 15 s. */
const leaderSilenceMs = 25_000

/** Everything that a full peer does for edge nodes. */
export class EdgeService {
  readonly sessions: EdgeSessions
  readonly liveness: LivenessReports
  readonly #tunnels: ApiTunnels
  readonly #node: PeerSources

  constructor(node: PeerSources) {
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
      status: () => ({
        timeMs: Math.round(mesh.clock.nowMs()),
        level: mesh.featureLevel,
        // The leader believes this peer's report of edge nodes only while this peer is alive itself.
        hasLeader: mesh.isAlive && hasLeader(),
      }),
      heard: (edge) => this.liveness.heard(edge),
      setEdges: (edges) => mesh.setEdges(edges),
    })
  }

  membersChanged(): void {
    this.#tunnels.membersChanged()
    this.sessions.membersChanged()
  }

  warnings(): Warning[] {
    const { edges, gone } = this.#node.cluster.membership
    return edges.flatMap(({ key, name }) => {
      if (gone.includes(key)) return edgeSilent(name)
      const codes = this.sessions.followers.get(key)?.warnings ?? []
      return codes.length > 0 ? edgeWarnings(name, codes) : []
    })
  }

  async stop(): Promise<void> {
    this.liveness.stop()
    this.sessions.stop()
    await this.#tunnels.stop()
  }
}
