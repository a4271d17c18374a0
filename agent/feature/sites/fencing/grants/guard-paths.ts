import { acceptedKeySets, deriveKey } from '../../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { routerArbiter } from '../../../../../mesh/pair/arbiter.ts'
import { challengeEveryMs, grantedLeaseMs } from '../../../../control/object/failover-timing.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { AllowRule } from '../../../../network/host-firewall/chain.ts'
import { guardPort } from '../../../../network/ownership/agent-ports.ts'
import type { NeighbourMonitor } from '../../failover/index.ts'
import type { GuardFiles, GuardReport } from '../guard/files.ts'
import type { GuardedServer } from '../protocol/confirmation.ts'
import { answeredWithinMs, isLargeSite, type Peers } from '../protocol/exchange.ts'
import type { Hosts } from '../protocol/lease.ts'
import { modeOf } from '../protocol/mode.ts'
import { unchallengedMs } from './contacts.ts'
import { guardUnreachable } from './warnings.ts'

export interface PathNeeds {
  assignment: { nodeName: string }
  liveKeyring: Pick<LiveKeyring, 'current'>
  neighbours: Pick<NeighbourMonitor, 'status' | 'suspect'>
}

/** Calls the listener with what the host's firewall must admit, now and after each change, until the result is called. */
export type FollowGuardRules = (listener: (rules: AllowRule[]) => void) => () => void

/** Longer than a neighbour needs to start its guard and to open its firewall. */
const warnAfterMs = 60_000
/** Once the path has worked, the neighbour's firewall is already open. */
const warnOfProvenPathAfterMs = 40_000

/** Gives the guard its peers and keys, opens its port, and notices which peers it cannot reach. */
export class GuardPaths {
  readonly #listeners = new Set<(rules: AllowRule[]) => void>()
  /** The keys for each peer, by the keyring from which they were derived. */
  readonly #keys = new WeakMap<object, Map<string, string[]>>()
  #rules: AllowRule[] = []
  /** For each linked neighbour that grants nothing, since when. */
  #blockedMs = new Map<string, number>()

  constructor(
    private readonly node: PathNeeds,
    private readonly files: GuardFiles,
  ) {}

  /** @param isLearner this server has the site log, but no vote in it */
  peersOf(hosts: Hosts, isLearner = false): Peers | undefined {
    const { order } = this.files
    if (Object.keys(hosts).length === 0) return undefined
    // A guard gets new keys only from its agent.
    const linked = new Set(this.#linked)
    const keptFor = (name: string): string[] => (linked.has(name) ? [] : (order?.peers?.others[name]?.keys ?? []))
    const [self, keyring] = [this.node.assignment.nodeName, this.node.liveKeyring.current]
    const derived = this.#keys.getOrInsertComputed(keyring, () => new Map())
    const keysFor = (name: string): string[] =>
      derived.getOrInsertComputed(name, () =>
        [keyring, ...acceptedKeySets(keyring)].map((set) =>
          deriveKey(set, `skein guards ${[self, name].sort().join(' ')}`).toString('hex'),
        ),
      )
    const others = Object.entries(hosts).map(([name, address]) => [
      name,
      { address, keys: [...new Set([...keptFor(name), ...keysFor(name)])] },
    ])
    const peers: Peers = { self, others: Object.fromEntries(others) }
    return isLearner && isLargeSite(hosts) ? { ...peers, mayBeQuiet: true } : peers
  }

  readonly grants: GuardedServer['grants'] = (hosts) => {
    const [{ report }, names] = [this.files, Object.keys(hosts)]
    const isPathProven = names.length > 0 && names.every(this.#isGranting(report, undefined))
    return { isPathProven, waitMs: report?.fenceWaitMs }
  }

  readonly followRules: FollowGuardRules = (listener) => {
    this.#listeners.add(listener)
    listener(this.#rules)
    return () => void this.#listeners.delete(listener)
  }

  /** With the router as the arbiter, call it as often as the guard challenges. */
  observe(peers: Peers | undefined, arbiter: string | undefined): void {
    if (!peers && this.#rules.length === 0) return
    const rules: AllowRule[] = peers ? [{ protocol: 'udp', port: guardPort }] : []
    if (rules.length !== this.#rules.length) for (const listener of this.#listeners) listener(rules)
    this.#rules = rules
    const [{ report }, { neighbours }] = [this.files, this.node]
    const linked = this.#linked.filter((name) => peers?.others[name])
    const isGranting = this.#isGranting(report, peers)
    const blocked = linked.filter((name) => !report?.frozen.length && !report?.fault && !isGranting(name))
    this.#blockedMs = new Map(blocked.map((name) => [name, this.#blockedMs.get(name) ?? performance.now()]))
    // The router's vote would otherwise come after the lease. A link that outlasts the lease shows that only the port is blocked.
    const isMissed = (name: string): boolean => {
      const silentMs = unchallengedMs(report, name) ?? 0
      return silentMs > 1.5 * challengeEveryMs && silentMs < grantedLeaseMs
    }
    neighbours.suspect(arbiter === routerArbiter ? linked.filter(isMissed) : [])
  }

  /** The neighbours whose grants this server's lease needs but does not get, although their agents respond. */
  get unreachable(): string[] {
    return modeOf(this.files.order).name === 'grants' ? this.#blockedFor(grantedLeaseMs) : []
  }

  get warnings(): Warning[] {
    const mode = modeOf(this.files.order).name
    const names = this.#blockedFor(mode === 'grants' ? warnOfProvenPathAfterMs : warnAfterMs)
    return names.length > 0 ? [guardUnreachable(names, guardPort, mode)] : []
  }

  get #linked(): string[] {
    return this.node.neighbours.status.flatMap(({ name, state }) => (state === 'linked' ? name : []))
  }

  #blockedFor(ms: number): string[] {
    return [...this.#blockedMs].flatMap(([name, sinceMs]) => (performance.now() - sinceMs > ms ? name : []))
  }

  /** @param peers allows for the turns of a quiet guard */
  #isGranting(report: GuardReport | undefined, peers: Peers | undefined): (name: string) => boolean {
    const sinceMs = this.files.nowMs() - answeredWithinMs(peers)
    return (name) => (report?.contacts?.answeredMs[name] ?? -Infinity) > sinceMs
  }
}
