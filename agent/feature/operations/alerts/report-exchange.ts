import { nextBackoffMs } from '../../../../mesh/clock/backoff.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { PeerKey } from '../../../../mesh/link/links.ts'
import { precedesThisNode } from '../../../framework/election.ts'
import { linkedMembers, type Peer, type Peers } from '../../../framework/peer-rpc.ts'
import type { Warning } from '../../../framework/warning.ts'
import { blamedNodes, type ClusterFacts, type Sighting } from '../cluster-health/index.ts'
import { isPublished } from './applications/warnings.ts'
import type { Ledger, LedgerEntry } from './model/ledger.ts'
import { type Report, reportOf } from './model/report.ts'
import { type Answer, changedCall, ledgerCall, reportCall } from './peer-rpc.ts'

export interface ReportExchangeOptions {
  nodeName: string
  peers: Peers
  clock: Clock
  facts: Pick<ClusterFacts, 'sightings'>
  /** Only a leader notices that a node behind an idle link is down. Without one the coordinator polls. */
  hasLeader(): boolean
  /** The members that the leader has recorded as gone. */
  gone(): readonly PeerKey[]
  /** The warnings about applications that every node has. */
  published(): Warning[]
}

interface LocalState {
  ledger: Ledger
  warnings(): Promise<Warning[]>
  learn(entries: LedgerEntry[]): void
}

/** What another node knows of this node's warnings. */
interface Reported {
  warnings: readonly Warning[]
  sightings: Sighting[]
  atMs: number
}

/** A warning's text may contain a measurement that keeps changing, so a new text alone is announced this rarely. */
const textIntervalMs = 6 * 3600_000
/** Long enough to record the incident that has cost the leader. */
const briefPollingMs = 5 * 60_000
const redialBackoff = { firstMs: 15_000, maxMs: 10 * 60_000 }

/**
 * Chooses the coordinator and brings the nodes' reports to it. The coordinator is the reachable member with the lowest
 * number. It requests each report once and keeps it until that node announces a change, so an idle cluster makes no
 * calls.
 */
export class ReportExchange {
  readonly #options: ReportExchangeOptions
  readonly #local: LocalState
  /** At the coordinator: the reports that are up to date. A pending request is `undefined`. */
  readonly #reports = new Map<PeerKey, Report | undefined>()
  readonly #reported = new Map<PeerKey, Reported>()
  readonly #redials = new Map<PeerKey, { pauseMs: number; atMs: number }>()
  /** The nodes that warnings called unreachable in the last round. */
  #blamed = new Set<string>()
  /** When a node with a lower number last requested a report. */
  #askedMs = Number.NEGATIVE_INFINITY
  #leaderlessSinceMs: number | undefined

  constructor(options: ReportExchangeOptions, local: LocalState) {
    this.#options = options
    this.#local = local
  }

  /** False if `collect` would keep polling, which the records of incidents alone do not justify. Call it in every round. */
  isCheap(): boolean {
    const { clock, hasLeader } = this.#options
    const nowMs = clock.monotonicMs()
    this.#leaderlessSinceMs = hasLeader() ? undefined : (this.#leaderlessSinceMs ?? nowMs)
    return nowMs - (this.#leaderlessSinceMs ?? nowMs) < briefPollingMs
  }

  /** The reports of all reachable nodes by member number, or undefined if this node is not the coordinator. */
  async collect(pauseMs: number): Promise<Report[] | undefined> {
    const { clock, hasLeader } = this.#options
    const isPolled = clock.monotonicMs() - this.#askedMs < 2 * pauseMs
    const isCoordinator = !(await this.#reachCoordinator(!hasLeader() && !isPolled))
    this.#redial(isCoordinator)
    if (!isCoordinator || !hasLeader()) this.forget()
    return isCoordinator ? await this.#verifiedReports() : undefined
  }

  /** Behind an idle link, a node that is down still counts as linked. Asking it finds the cause before a symptom is alerted. */
  async #verifiedReports(): Promise<Report[]> {
    const reports = await this.#currentReports()
    const blamed = new Set(reports.flatMap(({ warnings }) => warnings.flatMap(blamedNodes)))
    const suspects = linkedMembers(this.#options.peers).filter(
      ({ name }) => blamed.has(name) && !this.#blamed.has(name),
    )
    this.#blamed = blamed
    for (const { key } of suspects) this.forget(key)
    return suspects.length > 0 ? this.#currentReports() : reports
  }

  /** Requests the reports of all linked nodes. A node that does not respond is left out. */
  async gather(): Promise<Report[]> {
    const { peers } = this.#options
    const { digest } = this.#local.ledger
    // These responses are not kept, although their nodes assume so.
    this.forget()
    const results = await reportCall.askAll(peers, { digest }, () => this.report(digest, peers.links.self))
    const answers = results.flatMap((result) => (result.error === undefined ? result.response : []))
    await this.#mergeLedgers(answers)
    return answers
  }

  async report(digest: string, asker: PeerKey): Promise<Answer> {
    const { peers, nodeName, clock } = this.#options
    const { ledger } = this.#local
    const linked = linkedMembers(peers).map(({ name }) => name)
    if (precedesThisNode(peers, asker)) this.#askedMs = clock.monotonicMs()
    const current = await this.#current()
    this.#reported.set(asker, current)
    const report = reportOf(nodeName, current.warnings, linked)
    if (current.sightings.length > 0) report.sightings = current.sightings
    if (asker === peers.links.self) report.warnings.push(...this.#options.published())
    return { ...report, ...(digest !== ledger.digest && { ledger: ledger.entries }) }
  }

  /** Drops the report of one node, or of all nodes. */
  forget(peer?: PeerKey): void {
    if (peer === undefined) this.#reports.clear()
    else this.#reports.delete(peer)
  }

  /**
   * Announces changed warnings to the first reachable node with a lower number; false if there is none. It tries 1, 2,
   * 4 ... nodes at a time, so that one failed node causes few calls and an isolated node finishes soon.
   */
  async #reachCoordinator(mustCall: boolean): Promise<boolean> {
    const { peers } = this.#options
    const linked = linkedMembers(peers)
    const earlier = linked.slice(
      0,
      Math.max(
        0,
        linked.findIndex(({ key }) => key === peers.links.self),
      ),
    )
    if (earlier.length === 0) return false
    const current = await this.#current()
    const reach = async ({ key }: Peer): Promise<boolean> => {
      if (!mustCall && isKnown(current, this.#reported.get(key))) return true
      // Set first, because the coordinator may request a newer report before the call returns.
      this.#reported.set(key, current)
      const isReached = await this.#announce(key)
      if (!isReached) this.#reported.delete(key)
      return isReached
    }
    for (let count = 1; earlier.length > 0; count *= 2) {
      if ((await Promise.all(earlier.splice(0, count).map(reach))).includes(true)) return true
    }
    return false
  }

  async #current(): Promise<Reported> {
    const { facts, clock } = this.#options
    const warnings = (await this.#local.warnings()).filter((warning) => !isPublished(warning))
    return { warnings, sightings: facts.sightings(), atMs: clock.monotonicMs() }
  }

  #announce(peer: PeerKey): Promise<boolean> {
    return changedCall.ask(this.#options.peers.tunnels, peer, {}).then(
      () => true,
      () => false,
    )
  }

  /** An idle link counts as down after one failed attempt. This retries the links that matter, in the background. */
  #redial(isCoordinator: boolean): void {
    const { peers, clock, hasLeader, gone } = this.#options
    const linked = linkedMembers(peers)
    // A node may be off for weeks, and the leader records its return.
    const awaited = hasLeader() ? gone() : []
    const down = peers
      .members()
      .filter(({ key }) => !awaited.includes(key))
      .filter(
        ({ key, number }) => !linked.some((one) => one.key === key) && (isCoordinator || number < linked[0]!.number),
      )
    for (const key of this.#redials.keys()) if (!down.some((one) => one.key === key)) this.#redials.delete(key)
    const nowMs = clock.monotonicMs()
    for (const { key } of down) {
      const last = this.#redials.get(key)
      if (last !== undefined && nowMs < last.atMs + last.pauseMs) continue
      this.#redials.set(key, { pauseMs: nextBackoffMs(redialBackoff, last?.pauseMs), atMs: nowMs })
      if (last !== undefined) void this.#announce(key)
    }
  }

  async #currentReports(): Promise<Report[]> {
    const { peers } = this.#options
    const { self } = peers.links
    const linked = linkedMembers(peers).map(({ key }) => key)
    for (const key of this.#reports.keys()) if (!linked.includes(key)) this.#reports.delete(key)
    const answers: Answer[] = []
    const request = async (key: PeerKey): Promise<Report | undefined> => {
      this.#reports.set(key, undefined)
      const { digest } = this.#local.ledger
      // A node that does not respond is asked again in the next round.
      const answer = await reportCall.ask(peers.tunnels, key, { digest }).catch(() => undefined)
      if (answer === undefined) return undefined
      answers.push(answer)
      const { ledger: _, ...rest } = answer
      // The links of other nodes are not announced, so only this node's links decide who is silent.
      const report = { ...rest, linked: [] }
      if (this.#reports.has(key)) this.#reports.set(key, report)
      return report
    }
    const others = await Promise.all(
      linked.filter((key) => key !== self).map((key) => this.#reports.get(key) ?? request(key)),
    )
    await this.#mergeLedgers(answers)
    return [await this.report(this.#local.ledger.digest, self), ...others.filter((report) => report !== undefined)]
  }

  /** Sends the merged ledger to the nodes that had another one, or to all nodes if this node has learned something. */
  async #mergeLedgers(answers: readonly Answer[]): Promise<void> {
    const { peers } = this.#options
    const { ledger, learn } = this.#local
    const differing = answers.filter((answer) => answer.ledger !== undefined)
    if (differing.length === 0) return
    const { digest } = ledger
    learn(differing.flatMap((answer) => answer.ledger ?? []))
    const lacks = ({ name }: Peer) => digest !== ledger.digest || differing.some(({ node }) => node === name)
    await ledgerCall.askAll({ ...peers, members: () => peers.members().filter(lacks) }, { ledger: ledger.entries })
  }
}

function isKnown(current: Reported, reported: Reported | undefined): boolean {
  if (reported === undefined || !Bun.deepEquals(current.sightings, reported.sightings)) return false
  const hasText = current.atMs - reported.atMs >= textIntervalMs
  const summary = ({ warnings }: Reported) =>
    JSON.stringify(warnings.map(({ code, subject, line }) => [code, subject, hasText ? line : '']).sort())
  return summary(current) === summary(reported)
}
