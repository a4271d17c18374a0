/** Which nodes and which logs still work for a site after a failure. Pure. */

import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { type ArbiterChoice, clusterArbiter, siteArbiter } from '../../../../../api/object/site-kind.ts'
import { siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { arbiterPatienceMs } from '../../../../../mesh/clock/mesh-timing.ts'
import {
  type Configuration,
  claimablePairing,
  emptyConfiguration,
  firstStep,
  hasMajority,
  leaveJoint,
} from '../../../../../mesh/raft/configuration.ts'
import { siteVoters } from '../../../../../mesh/site-log/site-voters.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import type { ClusterFacts } from './facts.ts'
import { hasAddress, isOnNetworkOf } from './networks.ts'
import type { Failure, ThirdVote } from './prediction.ts'
import { isReady } from './readiness.ts'

export class Scenario {
  readonly isCut: boolean
  /** The ready nodes that the site can still reach, including its own. */
  readonly reachable: Node[]
  readonly survivors: Node[]
  readonly hasClusterQuorum: boolean
  /** Undefined if the site has no log. */
  readonly hasSiteQuorum: boolean | undefined
  /** Set by a caller that judges the third vote separately. */
  assumesVote = false

  constructor(
    readonly site: string,
    readonly failure: Failure,
    readonly facts: ClusterFacts,
  ) {
    this.isCut = failure.failure !== 'death'
    const running = facts.nodes.filter((node) => isReady(node) && nameOf(node) !== failure.node)
    this.survivors = running.filter((node) => siteOf(node) === site)
    this.reachable = this.isCut ? this.survivors : running
    const serverSites = facts.nodes.filter((node) => !isEdgeNode(node)).map(siteOf)
    const arbiter = clusterArbiter(serverSites, (name) => facts.siteSpecs.get(name))
    this.hasClusterQuorum = this.#hasQuorum(configurationOf(facts.voters, arbiter?.kind), arbiter)
    const configuration = this.#siteConfiguration()
    this.hasSiteQuorum = configuration && this.#hasQuorum(configuration, arbiterInUse(site, facts))
  }

  get losesWitness(): boolean {
    const arbiter = arbiterInUse(this.site, this.facts)
    return arbiter.kind === 'witness' && this.#diesWith(arbiter.host)
  }

  #diesWith(host: string): boolean {
    return this.facts.nodes.some((node) => nameOf(node) === this.failure.node && hasAddress(node, host))
  }

  #hasQuorum(configuration: Configuration, arbiter: ArbiterChoice | undefined): boolean {
    const names = this.reachable.map(nameOf)
    if (hasMajority(configuration, (id) => names.includes(id))) return true
    return arbiter !== undefined && this.#reaches(arbiter) && names.some((id) => claimablePairing(configuration, id))
  }

  #reaches(arbiter: ArbiterChoice): boolean {
    if (arbiter.kind !== 'witness') return arbiter.kind === 'router' || this.hasClusterQuorum
    return (
      !this.#diesWith(arbiter.host) && (!this.isCut || this.survivors.some((node) => isOnNetworkOf(node, arbiter.host)))
    )
  }

  /** The site log's voters at the moment of the death. */
  #siteConfiguration(): Configuration | undefined {
    const { site, facts } = this
    const log = facts.siteLogs.get(site)
    if (!log) return undefined
    const arbiter = arbiterInUse(site, facts)
    const servers = serversOf(site, facts)
    const leader = log === 'planned' ? servers.map(nameOf)[0] : log.leader
    const volumes = [...facts.storage.values()].flatMap(({ volume }) => (volume && siteOwnerOf(volume) ? volume : []))
    const members = servers
      .map((node) => ({
        id: nameOf(node),
        silentForMs: 0,
        isReady: isReady(node),
        isLeaving: false,
        weight: volumes.filter(({ status }) => status.primary === nameOf(node)).length,
      }))
      .sort((a, b) => Number(b.id === leader) - Number(a.id === leader))
    const next = (current: Configuration, silentForMs: number): Configuration => {
      const target = siteVoters(current, members, { name: arbiter.kind, silentForMs })
      return target ? leaveJoint(firstStep(current, target, 1)) : current
    }
    const now =
      log === 'planned' ? next(configurationOf([leader!]), 0) : configurationOf(log.voters, log.arbiter && arbiter.kind)
    if (this.failure.failure !== 'death-during-cut') return now
    return new Scenario(site, { failure: 'cut' }, facts).#reaches(arbiter) ? now : next(now, arbiterPatienceMs)
  }
}

/** The cluster stands in for a witness that is silent. */
function arbiterInUse(site: string, { siteSpecs, siteLogs }: ClusterFacts): ArbiterChoice {
  const [chosen, log] = [siteArbiter(siteSpecs.get(site)), siteLogs.get(site)]
  const isReplaced = chosen.kind === 'witness' && log !== 'planned' && log?.arbiter?.startsWith('cluster/')
  return isReplaced ? { kind: 'cluster' } : chosen
}

function configurationOf(voters: readonly string[], arbiter?: string): Configuration {
  return { ...emptyConfiguration, voters, pairing: arbiter && voters.length === 2 ? { id: 1, arbiter } : undefined }
}

export const serversOf = (site: string, { nodes }: ClusterFacts): Node[] =>
  nodes.filter((node) => siteOf(node) === site && !isEdgeNode(node))

export function thirdVoteOf(site: string, facts: ClusterFacts): ThirdVote | undefined {
  const servers = serversOf(site, facts)
  if (servers.length < 2 || !facts.siteLogs.has(site)) return undefined
  const arbiter = arbiterInUse(site, facts)
  const kindOf = (): ThirdVote['kind'] => {
    if (servers.length > 2) return 'third-server'
    if (arbiter.kind !== 'witness') return arbiter.kind
    return servers.some((node) => isOnNetworkOf(node, arbiter.host)) ? 'local-witness' : 'remote-witness'
  }
  const survived = (failure: Failure['failure']): string[] =>
    servers.map(nameOf).filter((node) => new Scenario(site, { failure, node }, facts).hasSiteQuorum)
  return {
    kind: kindOf(),
    survivesDeathOf: survived('death'),
    survivesDeathDuringCutOf: survived('death-during-cut'),
    allowsTwoWriters: kindOf() === 'router',
  }
}
