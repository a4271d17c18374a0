import { acceptedKeySets, deriveKey } from '../../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { guardGrantsLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import { routerArbiter } from '../../../../../mesh/pair/arbiter.ts'
import type { LevelGate } from '../../../../cluster/level-gate.ts'
import { challengeEveryMs, grantedLeaseMs, suspectAfterMs } from '../../../../control/object/failover-timing.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { AllowRule } from '../../../../network/host-firewall/chain.ts'
import type { NeighbourMonitor } from '../../failover/index.ts'
import type { GuardFiles, GuardReport } from '../guard/files.ts'
import { guardPort } from '../guard/socket.ts'
import type { GuardedServer } from '../protocol/confirmation.ts'
import type { Peers } from '../protocol/exchange.ts'
import type { Hosts } from '../protocol/lease.ts'
import { unchallengedMs } from './contacts.ts'
import { guardUnreachable } from './warnings.ts'

export interface PathNeeds {
  assignment: { nodeName: string }
  cluster: { levels: Pick<LevelGate, 'has'> }
  liveKeyring: Pick<LiveKeyring, 'current'>
  neighbours: Pick<NeighbourMonitor, 'status' | 'suspect'>
}

/** Calls the listener with what the host's firewall must admit, now and after each change, until the result is called. */
export type FollowGuardRules = (listener: (rules: AllowRule[]) => void) => () => void

/** Longer than a neighbour needs to start its guard and to open its firewall. */
const warnAfterMs = 60_000

/** The agent's care for the paths between its guard and the others. It does nothing below the feature level for grants. */
export class GuardPaths {
  readonly #listeners = new Set<(rules: AllowRule[]) => void>()
  #rules: AllowRule[] = []
  /** For each linked neighbour that grants nothing, since when. */
  #blockedMs = new Map<string, number>()

  constructor(
    private readonly node: PathNeeds,
    private readonly files: GuardFiles,
  ) {}

  get hasLevel(): boolean {
    return this.node.cluster.levels.has(guardGrantsLevel)
  }

  peersOf(hosts: Hosts): Peers | undefined {
    if (!this.hasLevel || Object.keys(hosts).length === 0) return undefined
    const [self, keyring] = [this.node.assignment.nodeName, this.node.liveKeyring.current]
    const keysFor = (name: string): string[] =>
      [keyring, ...acceptedKeySets(keyring)].map((set) =>
        deriveKey(set, `skein guards ${[self, name].sort().join(' ')}`).toString('hex'),
      )
    const others = Object.entries(hosts).map(([name, address]) => [
      name,
      { address, keys: [...new Set(keysFor(name))] },
    ])
    return { self, others: Object.fromEntries(others) }
  }

  readonly grants: GuardedServer['grants'] = (hosts) => {
    if (!this.hasLevel) return undefined
    const [{ report }, names] = [this.files, Object.keys(hosts)]
    const isPathProven = names.length > 0 && names.every((name) => this.#isGranting(report, name))
    return { isPathProven, waitMs: report?.fenceWaitMs }
  }

  readonly followRules: FollowGuardRules = (listener) => {
    this.#listeners.add(listener)
    listener(this.#rules)
    return () => void this.#listeners.delete(listener)
  }

  /** Call it about as often as the guard challenges. */
  observe(peers: Peers | undefined, arbiter: string | undefined): void {
    if (!peers && this.#rules.length === 0) return
    const rules: AllowRule[] = peers ? [{ protocol: 'udp', port: guardPort }] : []
    if (rules.length !== this.#rules.length) for (const listener of this.#listeners) listener(rules)
    this.#rules = rules
    const [{ report }, { neighbours }] = [this.files, this.node]
    const linked = neighbours.status.flatMap(({ name, state }) =>
      state === 'linked' && peers?.others[name] ? name : [],
    )
    const blocked = linked.filter((name) => !report?.frozen.length && !this.#isGranting(report, name))
    this.#blockedMs = new Map(blocked.map((name) => [name, this.#blockedMs.get(name) ?? performance.now()]))
    // The router's vote would otherwise come after the lease. A link that outlasts the lease shows that only the port is blocked.
    const isMissed = (name: string): boolean => {
      const silentMs = unchallengedMs(report, name) ?? 0
      return silentMs > 1.5 * challengeEveryMs && silentMs < grantedLeaseMs
    }
    neighbours.suspect(arbiter === routerArbiter ? linked.filter(isMissed) : [])
  }

  get warnings(): Warning[] {
    const names = [...this.#blockedMs].flatMap(([name, sinceMs]) =>
      performance.now() - sinceMs > warnAfterMs ? name : [],
    )
    return names.length > 0 ? [guardUnreachable(names, guardPort, this.files.order?.usesGrants === true)] : []
  }

  #isGranting(report: GuardReport | undefined, name: string): boolean {
    return this.files.nowMs() - (report?.contacts?.answeredMs[name] ?? -Infinity) < suspectAfterMs
  }
}
