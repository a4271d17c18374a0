import { msUntilNextTick } from '../../../../mesh/clock/interval-boundary.ts'
import { dialMember, type JoinDialler, JoinRefused, joinCluster } from '../../../../mesh/identity/join.ts'
import type { Joined } from '../../../../mesh/identity/join-protocol.ts'
import type { NodeKey } from '../../../../mesh/identity/node-key.ts'
import { rejoinKeyPair } from '../../../../mesh/identity/rejoin/invitation.ts'
import { type OwnCluster, requestRejoin } from '../../../../mesh/identity/rejoin/rejoin.ts'
import { type JoinToken, parseToken, TokenError } from '../../../../mesh/identity/token.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import { writeJoinedDht } from '../../../../mesh/node/known-peers.ts'
import { dhtOf, parseDht } from '../../../../mesh/swarm/dht-choice.ts'
import { hostOf, isGlobal } from '../../../../mesh/swarm/endpoint.ts'
import { joinTopic, rejoinTopic, SwarmJoinDialler } from '../../../../mesh/swarm/join-dialler.ts'
import { WebSocketJoinDialler } from '../../../../mesh/websocket/join-dialler.ts'
import type { ClusterSettings, NodeAssignment } from '../../../cluster/assignment/node-assignment.ts'
import type { ClusterView } from '../../../cluster/cluster.ts'
import type { MemberOptions } from '../../../cluster/flags.ts'
import { type EmptyState, prepareEmptyState } from '../../../cluster/recovery/next-state.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { RestartRequested } from '../upgrade/index.ts'
import { rejoinCall } from './rpc.ts'
import { rejoinPending } from './warnings.ts'

export interface ReturningNeeds {
  options: MemberOptions
  directory: DataDirectory
  assignment: NodeAssignment
  nodeKey: NodeKey
  mesh: NodeMesh
  cluster: ClusterView
  log: Logger
  signal: AbortSignal
  ended(error: Error): void
}

/** What differs between a full peer and an edge node. */
export interface ReturningRole {
  /** Sends nothing. */
  hasQuorum(): boolean
  describe(): Promise<OwnCluster>
  /** Throws AdminRefusal if this node must not join with the token. */
  checkToken(token: JoinToken): Promise<void>
  /** The keys or the roster in the restored cluster, and what to keep of the present state. */
  nextState(joined: Joined): Pick<EmptyState, 'keyring' | 'roster' | 'saveState'>
}

const checkMs = 10_000
/** The pause between two searches is a tenth of the time for which nothing has changed, as between two dials of a link. */
const maxPauseMs = { searching: 600_000, awaited: 120_000 }
/** All nodes lose quorum together, and each search dials every member, so a larger cluster pauses longer. */
const pausePerNodeMs = 2000
const dialTimeoutMs = 30_000
const tokenTimeoutMs = 60_000
/** Lets the response to the command leave first. */
const restartDelayMs = 200
const maxLineages = 16

/** While a node has no quorum, it looks for a restored cluster that awaits it, and moves there when it is invited. */
export class ReturningNode {
  readonly #node: ReturningNeeds
  readonly #role: ReturningRole
  readonly #stopping = new AbortController()
  /** When the quorum was lost, or a restored cluster last responded differently. */
  #sinceMs: number | undefined
  #nextSearchMs = 0
  #waiting: string | undefined
  #isJoiningWithToken = false
  #moving: Promise<void> | undefined

  constructor(node: ReturningNeeds, role: ReturningRole) {
    this.#node = node
    this.#role = role
  }

  get started(): Required<Pick<Started, 'runnables' | 'stop' | 'admin'>> {
    const reconciler = new Reconciler({
      reconcile: () => this.#check().then(() => msUntilNextTick(checkMs)),
      failed: ({ message }) => this.#node.log.warn('the rejoin has failed; trying again', { error: message }),
      retry: checkMs,
    })
    return {
      runnables: [{ runsOn: 'every-node', reconciler, firstDelayMs: checkMs }],
      stop: async () => this.#stopping.abort(),
      admin: [handle(rejoinCall, ({ token }) => this.#joinWith(token))],
    }
  }

  get warnings() {
    return this.#waiting === undefined ? [] : [rejoinPending(this.#waiting)]
  }

  get #signal(): AbortSignal {
    return AbortSignal.any([this.#node.signal, this.#stopping.signal])
  }

  async #check(): Promise<void> {
    if (this.#role.hasQuorum()) {
      this.#sinceMs = this.#waiting = undefined
      return
    }
    const nowMs = performance.now()
    const turnMs = Math.min(this.#node.mesh.roster.nodes.length * pausePerNodeMs, maxPauseMs.awaited)
    if (this.#sinceMs === undefined) [this.#sinceMs, this.#nextSearchMs] = [nowMs, nowMs + (1 - Math.random()) * turnMs]
    if (nowMs < this.#nextSearchMs || this.#isJoiningWithToken || this.#moving) return
    const outcome = await this.#search().catch(({ message }: Error) => {
      this.#node.log.debug('no restored cluster was found', { error: message })
    })
    if (outcome && 'joined' in outcome) return await this.#move(outcome.joined, [])
    if (outcome && outcome.waiting !== this.#waiting) [this.#sinceMs, this.#waiting] = [nowMs, outcome.waiting]
    const limitMs = maxPauseMs[outcome ? 'awaited' : 'searching']
    this.#nextSearchMs = nowMs + Math.min(limitMs, Math.max(turnMs, (nowMs - this.#sinceMs) / 10))
  }

  async #search() {
    const { mesh, nodeKey } = this.#node
    const { clusterKey } = await this.#role.describe()
    const members = mesh.roster.members.filter(({ key }) => key !== mesh.links.self)
    const addresses = members.flatMap(({ key }) => this.#node.cluster.membership.addresses(key).udp)
    const endpoints = { members: addresses.filter((endpoint) => !mesh.isInside(hostOf(endpoint))), rendezvous: [] }
    const keys = rejoinKeyPair(clusterKey, mesh.links.self)
    // A restored node at the address of a former public node is a rendezvous again.
    const publicMembers = endpoints.members.filter((endpoint) => isGlobal(hostOf(endpoint)))
    const diallers = this.#diallers(rejoinTopic, publicMembers, mesh.swarm.isDhtPaused ? 'none' : undefined)
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(dialTimeoutMs)])
    const stream = await dialMember({ clusterKey, secret: '', endpoints }, keys, diallers, signal)
    return await requestRejoin(stream, nodeKey, () => this.#role.describe())
  }

  /** Every path by which this node has found its cluster before, and through these further rendezvous. */
  #diallers(topicOf: typeof joinTopic, more: readonly string[], wantedDht?: string): JoinDialler[] {
    const { mesh, log } = this.#node
    const { rendezvous: own } = mesh.meshOptions
    const rendezvous = [...new Set([...more, ...own, ...mesh.remembered.rendezvous, ...mesh.swarm.rendezvous])]
    const dht = this.#node.options.mesh.dht ?? parseDht(wantedDht) ?? dhtOf(mesh.finding)
    const swarm = new SwarmJoinDialler({ dht, more: () => mesh.neighbours, topicOf, log })
    const through = (rendezvous: string[]): JoinDialler => ({
      dial: (token, keys, signal) => swarm.dial({ ...token, endpoints: { members: [], rendezvous } }, keys, signal),
    })
    const local = () => [...mesh.neighbours.values()].flatMap(({ webSocket }) => webSocket)
    const webSocket = new WebSocketJoinDialler(() => local().map((url) => new URL(url).host))
    // Servers at different sites often have the same private address. This node would answer there, and refuse the token.
    const self = mesh.addresses.udp
    const toOthers: JoinDialler['dial'] = (token, keys, signal) => {
      const members = token.endpoints.members.filter((endpoint) => !self.includes(endpoint))
      return webSocket.dial({ ...token, endpoints: { members, rendezvous: [] } }, keys, signal)
    }
    return [
      { dial: toOthers },
      through(rendezvous),
      ...(dht === 'public' && rendezvous.length > 0 ? [through([])] : []),
    ]
  }

  async #joinWith(text: string): Promise<{ needsReboot: boolean }> {
    const { assignment, directory, nodeKey, log } = this.#node
    const token = parsed(text)
    await this.#role.checkToken(token)
    if (this.#isJoiningWithToken || this.#moving) throw new AdminRefusal('this node is already rejoining')
    this.#isJoiningWithToken = true
    let reason = 'no member responded'
    try {
      const joined = await joinCluster({
        token,
        nodeKey,
        name: assignment.nodeName,
        replace: false,
        diallers: this.#diallers(joinTopic, token.endpoints.rendezvous, token.dht),
        log,
        signal: AbortSignal.any([this.#signal, AbortSignal.timeout(tokenTimeoutMs)]),
        retrying: (message) => {
          reason = message
        },
      }).catch((error: Error) => {
        throw new AdminRefusal(`nothing was changed: ${error instanceof JoinRefused ? error.message : reason}`)
      })
      if (token.dht !== undefined) await writeJoinedDht(directory.joinedDht, token.dht)
      await this.#move(joined, token.endpoints.rendezvous)
      return { needsReboot: joined.member.number !== assignment.nodeNumber }
    } finally {
      this.#isJoiningWithToken = false
    }
  }

  #move(joined: Joined, rendezvous: readonly string[]): Promise<void> {
    this.#moving ??= this.#prepareAndRestart(joined, rendezvous).catch((error: Error) => {
      this.#moving = undefined
      throw error
    })
    return this.#moving
  }

  async #prepareAndRestart(joined: Joined, rendezvous: readonly string[]): Promise<void> {
    const { directory, assignment, mesh, log, ended } = this.#node
    const { member, members, settings, lineage } = joined
    const { lineages } = await this.#role.describe()
    const others = members.filter((other) => other.member.key !== member.key)
    await prepareEmptyState(directory, {
      ...this.#role.nextState(joined),
      assignment: {
        ...(settings as ClusterSettings),
        format: 1,
        nodeName: member.name,
        nodeNumber: member.number,
        isFounder: false,
        lineages: [...new Set([...lineages, ...(lineage === undefined ? [] : [lineage])])].slice(-maxLineages),
      },
      peers: others.map((other) => [other.member.key, other.addresses]),
      rendezvous: [...new Set([...rendezvous, ...mesh.remembered.rendezvous, ...mesh.swarm.rendezvous])],
    })
    log.warn('this node rejoins its restored cluster, and restarts; pods keep running')
    if (member.number !== assignment.nodeNumber)
      log.warn("another node has this node's pod range now: reboot this server, so that its pods get new addresses")
    setTimeout(() => ended(new RestartRequested()), restartDelayMs)
  }
}

function parsed(text: string): JoinToken {
  try {
    return parseToken(text)
  } catch (error) {
    throw error instanceof TokenError ? new AdminRefusal(error.message) : error
  }
}

/** The checks of `ReturningRole.checkToken` that both roles share. */
export function assertTokenApplies(token: JoinToken, own: OwnCluster, role: JoinToken['role']): void {
  if (token.clusterKey !== own.clusterKey)
    throw new AdminRefusal('the token belongs to another cluster: create one on the restored node')
  if (token.role !== role)
    throw new AdminRefusal(`the token is for another role: create one with skein token add${role ? ' --edge' : ''}`)
  if (own.hasQuorum)
    throw new AdminRefusal(
      "nothing was changed, because this node's cluster has quorum: join the restored server to this cluster instead",
    )
}
