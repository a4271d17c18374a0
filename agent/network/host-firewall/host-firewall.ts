import { networkInterfaces } from 'node:os'
import { setAlignedInterval } from '../../../mesh/clock/aligned-interval.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { Reconciler, type Requeue } from '../../framework/reconciler.ts'
import type { Warning } from '../../framework/warning.ts'
import type { Family } from '../address/address.ts'
import type { Nftables } from '../nftables/nftables.ts'
import {
  type AllowRule,
  closedBy,
  type Hook,
  type HostChain,
  hooks,
  type Placement,
  placementIn,
  refusedBy,
  rulesOfFamily,
  textOf,
} from './chain.ts'
import {
  firewalldTable,
  hasLegacyRules,
  iptables,
  legacyChains,
  legacyName,
  legacyProgram,
  type NftablesChain,
  nftablesChains,
} from './chain-discovery.ts'
import { Firewalld, ownerRemedy, reloadRemedy, UnsavedSettingsError, without } from './firewalld.ts'
import { activeAllowRules, isLoaded } from './firewalld-policy.ts'
import { placementCalls } from './legacy-chains.ts'
import { conditionOf, placementScript } from './nftables-chains.ts'
import {
  firewalldUpdateFailed,
  firewallRefusesPods,
  firewallRefusesPorts,
  firewallRulesUnused,
  firewallUnreadable,
} from './warnings.ts'

export interface HostFirewallOptions {
  nftables: Pick<Nftables, 'run' | 'list'>
  /** Names this node's rules among those of others. */
  instance: string
  /** What must get through this host, and what to this host itself. */
  forward: AllowRule[]
  input: AllowRule[]
  log: Logger
}

/** How often the chains of the older iptables are looked at, which tell no changes. */
const legacyIntervalMs = 5000
/** Looks take at most one part in so many of the time, however large the host's rules are and however often they change. */
const restShare = 20
const maxRestMs = 15_000
/** After a failure, when nothing changes. */
const retryMs = 60_000
/** For so long after a start, the previous run's ports stay open, because their owners may not have asked again yet. */
const startingMs = 60_000

type AllowRules = Record<Hook, AllowRule[]>

/** What to do about a chain in a table that another program owns. */
export const ownedTableRemedy = (allowRules: AllowRule[]): string =>
  'add these rules to that chain in the configuration of the program that owns the table, before the rule that refuses: ' +
  allowRules.map((allowRule) => `${conditionOf(allowRule)} accept`).join('; ')

/**
 * Keeps the host's own firewall from refusing what pods send: Docker, ufw and many a server's rules drop all that is
 * forwarded. What lets pods through stands in each chain that refuses, and is put back when it vanishes.
 */
export class HostFirewall {
  #options: HostFirewallOptions
  readonly #mark: string
  readonly #firewalld: Firewalld
  #warnings: Warning[] = []
  /** By owner: what else must get to this host. */
  readonly #admitted = new Map<string, AllowRule[]>()
  /** The rules that owners have asked for during the start, as texts. */
  readonly #claimed = new Set<string>()
  #stopLegacyChecks: (() => void) | undefined
  #startingTimer: ReturnType<typeof setTimeout> | undefined
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#reconcile(),
    failed: ({ message }) =>
      this.#options.log.error("the host's firewall was not updated; trying again", { error: message }),
    retry: retryMs,
    cooldownMs: (durationMs) => Math.min(maxRestMs, durationMs * restShare),
  })

  constructor(options: HostFirewallOptions) {
    this.#options = options
    this.#mark = `skein-${options.instance}`
    this.#firewalld = new Firewalld(this.#mark)
  }

  /** What the firewall refuses, and what could not be read or changed. */
  get warnings(): Warning[] {
    return this.#warnings
  }

  /** Resolves once pods get through, or it is logged why not. */
  async start(): Promise<void> {
    this.#startingTimer = setTimeout(() => {
      this.#startingTimer = undefined
      this.changed()
    }, startingMs)
    await this.#reconciler.runNow()
    if (this.#reconciler.isStopped) return
    this.#stopLegacyChecks = setAlignedInterval(() => {
      if (this.#families.some(hasLegacyRules)) this.changed()
    }, legacyIntervalMs)
  }

  /** Replaces the rules for forwarded packets. Resolves once they are in force, or it is logged why not. */
  async setForward(forward: AllowRule[]): Promise<void> {
    if (Bun.deepEquals(forward, this.#options.forward)) return
    this.#options = { ...this.#options, forward }
    await this.#reconciler.runNow()
  }

  admit(owner: string, allowRules: AllowRule[]): void {
    if (Bun.deepEquals(allowRules, this.#admitted.get(owner) ?? [])) return
    this.#admitted.set(owner, allowRules)
    if (this.#startingTimer) for (const allowRule of allowRules) this.#claimed.add(textOf(allowRule))
    this.changed()
  }

  /** IPv6 chains are left alone unless pods have IPv6. */
  get #families(): Family[] {
    return rulesOfFamily(this.#options.forward, 'IPv6').length > 0 ? ['IPv4', 'IPv6'] : ['IPv4']
  }

  /** To be called when others changed the host's rules. */
  changed(): void {
    this.#reconciler.wake()
  }

  /** Ends; the rules stay. */
  async stop(): Promise<void> {
    this.#stopLegacyChecks?.()
    clearTimeout(this.#startingTimer)
    await this.#reconciler.stop()
  }

  /** Leaves nothing of this instance in the host's chains. */
  async remove(): Promise<void> {
    const found: Warning[] = []
    const chains = await this.#read(found)
    await this.#placeAll(chains, { forward: [], input: [] }, found)
    const table = firewalldTable(chains)
    await this.#firewalld
      .remove(table && this.#inPolicies(table))
      .catch((error: Error) => found.push(firewalldUpdateFailed(error.message)))
    for (const { text: error } of found)
      this.#options.log.warn(`the host's firewall may have rules left that are marked ${this.#mark}`, { error })
  }

  async #reconcile(): Promise<Requeue> {
    const { forward, input } = this.#options
    await this.#admitAll({ forward, input: input.concat(...this.#admitted.values()) })
    return this.#warnings.length > 0 ? retryMs : undefined
  }

  async #admitAll(wanted: AllowRules): Promise<void> {
    const found: Warning[] = []
    const chains = await this.#read(found)
    await this.#placeAll(chains, wanted, found)
    await this.#placeInFirewalld(chains, wanted, found)
    const ofProxy = this.#admitted.get('proxy') ?? []
    for (const { hook, name, family, chain, others, owner } of chains) {
      const closed = closedBy(chain, others, hook === 'input' ? rulesOfFamily(ofProxy, family) : [], uplinks())
      if (closed.length > 0)
        found.push(
          firewallRefusesPorts(
            `${closed.map(textOf).join(', ')}, by a rule in ${name}`,
            'remove that rule, or label the node skein.local/ingress=false',
          ),
        )
      if (owner !== 'another program') continue
      const refused = refusedBy(chain, others, rulesOfFamily(wanted[hook], family))
      noteRefusal(found, refused, hook, `${name}, whose table only its owner may change`, ownedTableRemedy(refused))
    }
    if (this.#reconciler.isStopped) return
    const known = this.#warnings.map(({ line }) => line)
    for (const { line } of found) if (!known.includes(line)) this.#options.log.warn(line)
    this.#warnings = found
  }

  async #read(found: Warning[]): Promise<NftablesChain[]> {
    const { chains, unread } = await nftablesChains(
      (command) => this.#options.nftables.list(command),
      this.#mark,
      this.#families.includes('IPv6'),
    ).catch((error: Error) => ({ chains: [], unread: [firstLine(error)] }))
    for (const reason of unread) found.push(this.#unreadable(reason))
    return chains
  }

  #unreadable(reason: string): Warning {
    return firewallUnreadable(reason, this.#options.forward.map(textOf).join(' and '))
  }

  /** In the chains that anybody may change. One that cannot be changed does not keep the others from it. */
  async #placeAll(chains: NftablesChain[], wanted: AllowRules, found: Warning[]): Promise<void> {
    const place = async (name: string, hook: Hook, placement: Placement, apply: () => Promise<unknown>) => {
      try {
        await apply()
        this.#report(name, placement)
      } catch (error) {
        const where = `${name}, which could not be changed: ${firstLine(error as Error)}`
        if (placement.add.length === 0) found.push(firewallRulesUnused(name, where))
        noteRefusal(found, placement.add, hook, where, `allow there: ${placement.add.map(textOf).join('; ')}`)
      }
    }
    for (const { hook, place: at, name, family, chain, others, owner } of chains) {
      if (owner !== 'nobody') continue
      const placement = placementIn(chain, others, rulesOfFamily(wanted[hook], family), this.#inherited(hook))
      const script = placementScript(at, placement, this.#mark)
      if (script !== undefined) await place(name, hook, placement, () => this.#options.nftables.run(script))
    }
    for (const family of this.#families.filter(hasLegacyRules)) {
      try {
        const program = await legacyProgram(family)
        for (const { hook, chain, others } of await legacyChains(program, this.#mark)) {
          const placement = placementIn(chain, others, rulesOfFamily(wanted[hook], family), this.#inherited(hook))
          await place(`${legacyName(family)} ${chain.name}`, hook, placement, async () => {
            for (const call of placementCalls(chain.name, placement, this.#mark)) await iptables(program, ...call)
          })
        }
      } catch (error) {
        found.push(this.#unreadable(`${legacyName(family)}: ${firstLine(error as Error)}`))
      }
    }
  }

  #inherited(hook: Hook): (rule: string) => boolean {
    return (rule) => hook === 'input' && this.#startingTimer !== undefined && !this.#claimed.has(rule)
  }

  /** What Skein's policies in firewalld's table let through. */
  #inPolicies(table: ReadonlyMap<string, HostChain>): AllowRules {
    return {
      forward: activeAllowRules(table, this.#mark, 'forward'),
      input: activeAllowRules(table, this.#mark, 'input'),
    }
  }

  async #placeInFirewalld(chains: NftablesChain[], asked: AllowRules, found: Warning[]): Promise<void> {
    const podRanges = asked.forward.flatMap(({ source }) => source ?? [])
    const table = firewalldTable(chains)
    if (table === undefined || podRanges.length === 0) return
    const areLoaded = (now: ReadonlyMap<string, HostChain>) => podRanges.every((one) => isLoaded(now, this.#mark, one))
    const missingIn = (now: ReadonlyMap<string, HostChain>, hook: Hook) =>
      areLoaded(now) ? without(asked[hook], this.#inPolicies(now)[hook]) : asked[hook]
    const present = this.#inPolicies(table)
    const kept = this.#startingTimer === undefined ? [] : without(present.input, asked.input)
    const wanted = { forward: asked.forward, input: [...asked.input, ...kept] }
    const add = hooks.flatMap((hook) => missingIn(table, hook))
    let reason = "firewalld does not apply Skein's policies"
    let remedy = ownerRemedy
    try {
      await this.#firewalld.store(wanted)
      if (areLoaded(table)) await this.#firewalld.update(present, wanted)
      else await this.#firewalld.load(podRanges, table)
    } catch (error) {
      reason = firstLine(error as Error)
      if (error instanceof UnsavedSettingsError) remedy = reloadRemedy
      if (add.length === 0) found.push(firewalldUpdateFailed(reason))
    }
    const after = add.length === 0 ? undefined : firewalldTable(await this.#read(found))
    if (after === undefined) return
    const hook = hooks.find((one) => missingIn(after, one).length > 0)
    if (hook === undefined) this.#report('firewalld', { add, remove: [] })
    else noteRefusal(found, missingIn(after, hook), hook, reason, remedy)
  }

  #report(chain: string, { add }: Placement): void {
    if (add.length > 0)
      this.#options.log.info("the host's firewall allows pod traffic", { chain, added: add.map(textOf).join('; ') })
  }
}

/** Pods depend on what is forwarded, and on what the cluster's own addresses send to this node (API and DNS). */
function noteRefusal(found: Warning[], refused: AllowRule[], hook: Hook, where: string, remedy: string): void {
  if (refused.length === 0) return
  const affectsPods = hook === 'forward' || refused.some(({ source }) => source !== undefined)
  found.push(affectsPods ? firewallRefusesPods(hook, where, remedy) : firewallRefusesPorts(where, remedy))
}

/** Skein's own interfaces have only /32 addresses. */
const uplinks = (): string[] =>
  Object.entries(networkInterfaces()).flatMap(([name, all]) =>
    all?.some(({ family, internal, cidr }) => family === 'IPv4' && !internal && !cidr?.endsWith('/32')) ? name : [],
  )

const firstLine = ({ message }: Error): string => message.split('\n')[0]!
