import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { addressOf, familyOfText, formatAddress, hostCidr } from '../address/address.ts'
import { type MemberRange, withMemberRanges } from '../inter-node/member-ranges.ts'
import { peerOf } from '../inter-node/peer.ts'
import type { PeerPath } from '../inter-node/peer-path.ts'
import type { Target } from '../nftables/flow-selection.ts'
import type { Nftables } from '../nftables/nftables.ts'
import { refusalScript } from '../services/reset-rules.ts'
import { givenUpTargets, hasReturned, mayHaveTargets, rangesOf, targetKey, vacatedRanges } from './reset-plan.ts'

interface Options {
  nodeName: string
  instance: string
  members?: { ranges(): Map<string, MemberRange> }
  clock: Pick<Clock, 'nowMs'>
  log: Logger
}

type Peers = { readonly watched: PeerPath[] }
type OwnPods = { vacantAddresses(): string[] }
type Flows = Pick<Nftables, 'run' | 'resetFlows' | 'probeFlows'>

/** Changes within this time share one pass over the conntrack table. */
const delayMs = 100
/** A restarted agent first catches up with the cluster and hears its neighbours. */
const startDelayMs = 3000
/** After a failed attempt. */
const retryMs = 5000
/** A verdict takes longer than this, so a more recent reply contradicts it. */
const answeringMs = 5000

const isAnswering = (path: PeerPath | undefined): boolean =>
  path?.link.isLinked === true &&
  !path.isSilent &&
  (path.isNeighbour || performance.now() - path.prober.heardMs < answeringMs)

/** Resets the connections of given-up pods and removed nodes, and probes those of a node that returns. It has no idle timer. */
export class ConnectionResets {
  readonly #options: Options
  readonly #peers: Peers
  readonly #ownPods: OwnPods
  /** The listed targets that have been reset. A later connection to such an address is a new pod's. */
  #done = new Set<string>()
  #refused: string[] = []
  #members: Map<string, MemberRange>
  readonly #returned = new Set<string>()
  #hasTargets = false
  #view: { nodes(): Node[] } | undefined
  #flows: Flows | undefined
  #timer: ReturnType<typeof setTimeout> | undefined

  constructor(options: Options, peers: Peers, ownPods: OwnPods) {
    this.#ownPods = ownPods
    this.#peers = peers
    this.#options = options
    this.#members = options.members?.ranges() ?? new Map()
  }

  /** Call this once the Service tables are in force. */
  start(view: { nodes(): Node[] }, flows: Flows): void {
    this.#view = view
    this.#flows = flows
    this.#schedule(startDelayMs)
  }

  stop(): void {
    this.#flows = undefined
    clearTimeout(this.#timer)
  }

  nodeChanged(previous: Node | undefined, node: Node | undefined): void {
    if (node && previous && hasReturned(previous, node)) this.#returned.add(node.metadata!.name!)
    if (mayHaveTargets(previous) || mayHaveTargets(node) || this.#returned.size > 0) this.#schedule(delayMs)
  }

  membersChanged(): void {
    this.#schedule(delayMs)
  }

  /** Call this when a node may have stopped answering. */
  peersChanged(): void {
    if (this.#hasTargets) this.#schedule(delayMs)
  }

  #schedule(afterMs: number): void {
    if (this.#flows === undefined) return
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      const members = this.#options.members?.ranges()
      // A former member's Node may remain, and name addresses that a new member has.
      const known = this.#view!.nodes().filter(({ metadata }) => members?.has(metadata!.name!) ?? true)
      const nodes = withMemberRanges(known, members ?? new Map())
      this.#hasTargets = nodes.some(mayHaveTargets)
      void this.#reset(this.#flows!, nodes)
      void this.#probe(this.#flows!, nodes)
    }, afterMs)
  }

  async #reset(flows: Flows, nodes: Node[]): Promise<void> {
    const { nodeName, clock, log } = this.#options
    const pathTo = (node: Node) => this.#peers.watched.find(({ name }) => name === node.metadata!.name)
    const [own, nowMs] = [nodes.find(({ metadata }) => metadata?.name === nodeName), clock.nowMs()]
    const concerned = nodes.filter(mayHaveTargets)
    const listed = concerned.flatMap((node) => givenUpTargets(node, { own, nowMs, isAnswering: false }))
    const due = concerned.flatMap((node) =>
      givenUpTargets(node, { own, nowMs, isAnswering: isAnswering(pathTo(node)) }),
    )
    const targets = [...due.filter((target) => !this.#done.has(targetKey(target))), ...this.#takeVacated()]
    this.#done = this.#done.intersection(new Set(listed.map(targetKey))).union(new Set(due.map(targetKey)))
    this.#refuse(flows, due)
    if (targets.length === 0) return
    try {
      const count = await flows.resetFlows(targets)
      if (count > 0) log.info('reset the connections of pods that were given up', { connections: count })
    } catch (error) {
      if (this.#flows === undefined) return
      log.warn('the connections of pods that were given up could not be reset', { error: (error as Error).message })
      for (const target of targets) this.#done.delete(targetKey(target))
      this.#schedule(retryMs)
    }
  }

  /** The thread runs this transaction before it starts a later reset. */
  #refuse(flows: Flows, due: Target[]): void {
    const pods = due.filter(({ port, clientsOf }) => port === undefined && clientsOf === undefined)
    const addresses = pods.map(({ address }) => formatAddress(address)).sort()
    if (Bun.deepEquals(addresses, this.#refused)) return
    const { instance, log } = this.#options
    const families = new Set([...addresses, ...this.#refused].map(familyOfText))
    this.#refused = addresses
    flows.run(refusalScript(addresses, families, instance)).catch((error: Error) => {
      if (this.#flows) log.warn('the list of refused pod addresses could not be updated', { error: error.message })
    })
  }

  #takeVacated(): Target[] {
    const before = this.#members
    this.#members = this.#options.members?.ranges() ?? before
    return vacatedRanges(before, this.#members, this.#options.nodeName)
  }

  async #probe(flows: Flows, nodes: Node[]): Promise<void> {
    const { nodeName, log } = this.#options
    const returned = nodes.filter(({ metadata }) => this.#returned.has(metadata!.name!))
    this.#returned.clear()
    if (returned.length === 0) return
    const own = returned.find(({ metadata }) => metadata!.name === nodeName)
    // After this node's own outage, any other node may have reset its side.
    const remote = (own ? nodes : returned).filter((node) => node !== own).flatMap(rangesOf)
    // Pods that ended meanwhile could not close their connections.
    const ended = own ? this.#ownPods.vacantAddresses().map((address) => hostCidr(addressOf(address))) : []
    try {
      await Promise.all([
        flows.probeFlows(remote, (own && peerOf(own)?.podCidrs) ?? []),
        ended.length > 0 && flows.resetFlows(ended),
      ])
    } catch (error) {
      if (this.#flows) log.warn('connections could not be probed after an outage', { error: (error as Error).message })
    }
  }
}
