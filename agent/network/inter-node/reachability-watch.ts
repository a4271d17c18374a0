import { siteOf } from '../../../api/object/site.ts'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import type { Surroundings } from '../address/endpoint-selection.ts'
import type { MemberPaths } from './member-paths.ts'
import { defaultIdleAfterMs, overdueMs } from './peer-activity.ts'
import type { PeerPath } from './peer-path.ts'
import { type PathObservation, Reachability } from './reachability.ts'

/** Feeds the state of the paths to `Reachability`, and starts the probes that it asks for. It has no timer. */
export class ReachabilityWatch {
  surroundings: Surroundings
  readonly #nodeName: string
  readonly #reachability = new Reachability()
  #sites = new Map<string, string | undefined>()

  constructor(nodeName: string) {
    this.#nodeName = nodeName
    this.surroundings = { avoided: new Map(), siteNodes: new Set([nodeName]) }
  }

  setNodes(nodes: readonly Node[]): void {
    this.#sites = new Map(nodes.map((node) => [node.metadata!.name!, siteOf(node)]))
  }

  /** Returns true if `surroundings` has changed. */
  update(paths: MemberPaths | undefined): boolean {
    const nowMs = performance.now()
    const all = [...(paths?.all.values() ?? [])].filter(({ node }) => node !== undefined)
    const ownSite = this.#sites.get(this.#nodeName)
    const siteNodes = new Set([this.#nodeName])
    for (const [name, site] of this.#sites) {
      // Nodes have no site label until a leader that knows sites has seen them.
      const isLabelled = ownSite !== undefined && site !== undefined
      if (isLabelled ? site === ownSite : paths?.all.get(name)?.isNeighbour) siteNodes.add(name)
    }
    const roundTripsMs = all.flatMap(({ link: { status } }) => (status.isLocal ? [] : (status.rttMs ?? [])))
    const uplinkMs = roundTripsMs.length === 0 ? 0 : Math.min(...roundTripsMs)
    const observe = ({
      name,
      link,
      isNeighbour,
      isSilent,
      openingSinceMs,
      usedMs,
      prober,
    }: PeerPath): PathObservation => {
      const isOverdue = nowMs - (openingSinceMs ?? nowMs) > overdueMs(link.status.rttMs ?? uplinkMs)
      return {
        name,
        site: this.#sites.get(name),
        isNear: isNeighbour || link.status.isLocal === true || siteNodes.has(name),
        state: isSilent ? 'silent' : isOverdue ? 'overdue' : 'working',
        isUsed: nowMs - usedMs < defaultIdleAfterMs,
        isLinked: link.isLinked,
        heardMs: prober.heardMs,
      }
    }
    for (const name of this.#reachability.update(all.map(observe), nowMs)) {
      const path = paths!.all.get(name)!
      path.wake('local', nowMs)
      paths!.touch(path)
    }
    const surroundings = { avoided: this.#reachability.avoided, siteNodes }
    if (Bun.deepEquals(surroundings, this.surroundings)) return false
    this.surroundings = surroundings
    return true
  }
}
