/** Whether the logs that decide about this node's mirrors would keep a quorum without this node. */
import { type ReplicatedVolume, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { missedPulseMs } from '../../../../../mesh/clock/mesh-timing.ts'
import type { HolderNeeds } from '../holder/needs.ts'

export class ThirdVote {
  readonly #listeners = new Set<() => void>()
  #unsubscribe: (() => void) | undefined
  #known = { cluster: true, site: true }

  constructor(private readonly node: Pick<HolderNeeds, 'mesh' | 'siteLogs' | 'assignment'>) {}

  /** Up to date only while there is a listener. */
  existsFor(volume: ReplicatedVolume): boolean {
    return siteOwnerOf(volume) ? this.#known.site : this.#known.cluster
  }

  /** Calls the listener when `existsFor` may have changed, until the returned function is called. */
  watch(listener: () => void): () => void {
    if (this.#listeners.size === 0) {
      this.#unsubscribe = this.node.mesh.consensus.onCheck(() => this.#check())
      this.#check()
    }
    this.#listeners.add(listener)
    return () => {
      if (this.#listeners.delete(listener) && this.#listeners.size === 0) this.#unsubscribe?.()
    }
  }

  #check(): void {
    const cluster = this.#clusterSurvives()
    const known = { cluster, site: this.#siteSurvives(cluster) }
    if (Bun.deepEquals(known, this.#known)) return
    this.#known = known
    for (const listener of this.#listeners) listener()
  }

  #clusterSurvives(): boolean {
    const { consensus, links } = this.node.mesh
    const { leadership, leaderSilenceMs, participants } = consensus
    if (leadership.leader === null || leaderSilenceMs >= missedPulseMs || participants.length === 0) return false
    const { voters, pairing } = consensus.status.configuration
    if (pairing || !voters.includes(links.self)) return true
    // With an arbiter, the other server is about to get its vote back.
    if (voters.length === 1) return consensus.pair.arbiter(participants.length)?.silentForMs === 0
    return this.#reachesMajority(voters, (peer) => peer)
  }

  #siteSurvives(clusterSurvives: boolean): boolean {
    const { mesh, siteLogs, assignment } = this.node
    const { own } = siteLogs
    if (!own) return false
    const { voters } = own.status
    if (voters.length > 2 || !voters.includes(assignment.nodeName))
      return this.#reachesMajority(voters, (peer) => mesh.nameOf(peer))
    // Asking a witness makes this node poll it, so it is trusted until the site is cut off or the pairing ends.
    if (voters.length === 2 && clusterSurvives) return true
    const { arbiter } = own
    return arbiter?.silentForMs === 0 && (clusterSurvives || !arbiter.name.startsWith('cluster/'))
  }

  #reachesMajority(voters: readonly string[], idOf: (peer: string) => string | undefined): boolean {
    const linked = this.node.mesh.links.status().filter(({ state }) => state === 'connected')
    return 2 * linked.filter(({ peer }) => voters.includes(idOf(peer) ?? '')).length > voters.length
  }
}
