import { within } from '../../../../mesh/clock/deadline.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { UnknownPurposeError } from '../../../../mesh/tunnel/refusal.ts'
import { linkedMembers, type Peer, type Peers } from '../../../framework/peer-rpc.ts'
import { Reconciler, type Requeue } from '../../../framework/reconciler.ts'
import { type EvidenceQuery, findCall, keepCall } from './peer-rpc.ts'
import { type Evidence, parseEvidence } from './record.ts'
import { isWithinRate, type Kept, maxAgeMs, rateWindowMs } from './retention.ts'
import type { EvidenceStore } from './store.ts'

export interface Findings {
  /** Newest first. */
  evidence: Evidence[]
  /** The nodes that may have more, but did not respond. */
  unreachable: string[]
}

export type FindEvidence = (query: EvidenceQuery) => Promise<Findings>

export interface ExchangeOptions {
  nodeName: string
  peers: Peers
  store: EvidenceStore
  isEdge(key: PeerKey): boolean
  holdersOf(node: string): Peer[]
  nowMs(): number
  log: Logger
}

const maxFound = 5
const findTimeoutMs = 10_000
/** In `rateWindowMs`. An edge node is not trusted to apply the rate limits. */
const maxFromEdge = 200

/** Records this node's evidence, copies it to one other node, and finds the evidence of any node. */
export class EvidenceExchange {
  readonly #options: ExchangeOptions
  readonly #fromEdges = new Map<PeerKey, number[]>()
  readonly sender: Reconciler
  #linkedHolders = ''

  constructor(options: ExchangeOptions) {
    const { peers, log, isEdge } = options
    this.#options = options
    this.sender = new Reconciler({
      reconcile: () => this.#sendPending(),
      failed: (error) => log.debug('evidence is not on another node yet', { error: error.message }),
      retry: { firstMs: 5000, maxMs: rateWindowMs },
    })
    findCall.serve(peers.tunnels, async (query) => this.#stored(query))
    if (!isEdge(peers.links.self)) keepCall.serve(peers.tunnels, (evidence, peer) => this.#receive(evidence, peer))
    this.sender.wake()
  }

  /** `readLines` is called only if the evidence is new and within the limits. Never rejects. */
  async record(facts: Omit<Evidence, 'node'>, readLines = () => facts.lines): Promise<void> {
    const { store, nodeName, nowMs, log } = this.#options
    const evidence = { ...facts, node: nodeName, isEncrypted: store.isEncrypted }
    if (!store.isNew(evidence) || nowMs() - (facts.restartedMs ?? facts.atMs) >= maxAgeMs) return
    const others = store.all.filter((kept) => kept.evidence.id !== facts.id)
    if (!isWithinRate(others, evidence, nowMs())) return
    this.sender.wake()
    try {
      await store.put({ evidence: parseEvidence({ ...evidence, lines: readLines() }), keptMs: nowMs() })
    } catch (error) {
      log.warn('evidence of a crash or stop was not written to disk', { error: (error as Error).message })
    }
  }

  /** Sending opens and closes links, so only a change of the reachable holders causes another attempt. */
  linksChanged(): void {
    if (this.#pending().length > 0 && this.#holderNames() !== this.#linkedHolders) this.sender.wake()
  }

  readonly find: FindEvidence = async (query) => {
    const { peers, holdersOf, isEdge } = this.#options
    const origin = peers.members().find(({ name }) => name === query.node)
    // The site of a removed node is not known.
    const asked = origin ? [origin, ...holdersOf(query.node)] : peers.members().filter(({ key }) => !isEdge(key))
    const others = asked.filter(({ key }) => key !== peers.links.self)
    const responses = await Promise.all(others.map((peer) => this.#ask(peer, query)))
    const completeness = ({ restartedMs, lines }: Evidence): number => (restartedMs ? 2 : 0) + (lines ? 1 : 0)
    const all = [...this.#stored(query), ...responses.flatMap((found) => found ?? [])]
    const byId = new Map(all.sort((a, b) => completeness(a) - completeness(b)).map((one) => [one.id, one]))
    return {
      evidence: newestMatches([...byId.values()], query),
      unreachable: others.filter((_, at) => !responses[at]).map(({ name }) => name),
    }
  }

  /** Undefined if there is no valid response. */
  async #ask(peer: Peer, query: EvidenceQuery): Promise<Evidence[] | undefined> {
    if (this.#linked([peer]).length === 0) return undefined
    try {
      const response = findCall.ask(this.#options.peers.tunnels, peer.key, query)
      return (await within(findTimeoutMs, response, () => new Error('late'))).slice(0, maxFound).map(parseEvidence)
    } catch (error) {
      // A holder without this feature has no evidence. The node itself may have had crashes that nobody recorded.
      return error instanceof UnknownPurposeError && peer.name !== query.node ? [] : undefined
    }
  }

  #stored(query: EvidenceQuery): Evidence[] {
    return newestMatches(
      this.#options.store.all.map(({ evidence }) => evidence),
      query,
    )
  }

  #pending(): Kept[] {
    const { store, nodeName } = this.#options
    return store.all.filter(({ evidence, isCopied }) => evidence.node === nodeName && !isCopied)
  }

  #linked(wanted: Peer[]): Peer[] {
    const linked = new Set(linkedMembers(this.#options.peers).map(({ key }) => key))
    return wanted.filter(({ key }) => linked.has(key))
  }

  #holderNames(): string {
    const { holdersOf, nodeName } = this.#options
    return this.#linked(holdersOf(nodeName))
      .map(({ name }) => name)
      .sort()
      .join()
  }

  async #sendPending(): Promise<Requeue> {
    const { store, nowMs } = this.#options
    const nextExpiryMs = await store.expire(nowMs())
    this.#linkedHolders = this.#holderNames()
    for (const kept of this.#linkedHolders === '' ? [] : this.#pending().reverse()) {
      if (this.sender.isStopped) break
      await this.#copy(kept.evidence)
      // With a full disk the mark stays in memory, and the record is sent again after a restart.
      if (store.all.includes(kept)) await store.put({ ...kept, isCopied: true }).catch(() => {})
    }
    return nextExpiryMs
  }

  async #copy(evidence: Evidence): Promise<void> {
    const { peers, holdersOf } = this.#options
    let failure: unknown = new Error('no holder is reachable')
    for (const { key } of this.#linked(holdersOf(evidence.node))) {
      try {
        return await (key === peers.links.self ? this.#keep(evidence) : keepCall.ask(peers.tunnels, key, evidence))
      } catch (error) {
        failure = error
      }
    }
    throw failure
  }

  async #receive(request: Evidence, from: PeerKey): Promise<void> {
    const { peers, isEdge, nowMs } = this.#options
    if (!isEdge(from)) return this.#keep(parseEvidence(request))
    const recent = (this.#fromEdges.get(from) ?? []).filter((ms) => nowMs() - ms < rateWindowMs)
    if (recent.length >= maxFromEdge) throw new Error('this edge node has sent too much evidence: try again later')
    this.#fromEdges.set(from, [...recent, nowMs()])
    await this.#copy(parseEvidence({ ...request, node: peers.members().find(({ key }) => key === from)?.name }))
  }

  async #keep(evidence: Evidence): Promise<void> {
    const { store, nowMs } = this.#options
    if (!store.isNew(evidence)) return
    this.sender.wakeAfter(maxAgeMs)
    await store.put({ evidence, keptMs: nowMs() })
  }
}

function newestMatches(all: Evidence[], { node, podUids }: EvidenceQuery): Evidence[] {
  return all
    .filter((one) => one.node === node && (one.container ? podUids?.includes(one.container.podUid) : !podUids))
    .sort((a, b) => b.atMs - a.atMs)
    .slice(0, maxFound)
}
