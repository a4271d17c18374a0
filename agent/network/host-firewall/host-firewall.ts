import type { Logger } from '../../../mesh/logger/logger.ts'
import type { Nftables } from '../services/nftables.ts'
import { type Passage, type Placement, placementIn, textOf } from './chain.ts'
import { placementCalls } from './legacy-chains.ts'
import { placementScript } from './nftables-chains.ts'
import {
  type Hook,
  hasLegacyRules,
  iptables,
  legacyChains,
  legacyName,
  legacyProgram,
  nftablesChains,
} from './reading.ts'

export interface HostFirewallOptions {
  nftables: Pick<Nftables, 'run' | 'list'>
  /** Names this node's rules among those of others. */
  instance: string
  /** What must get through this host, and what to this host itself. */
  forward: Passage[]
  input: Passage[]
  log: Logger
}

/** How often the chains of the older iptables are looked at, which tell no changes. */
const legacyIntervalMs = 5000
/** Looks take at most one part in so many of the time, however large the host's rules are and however often they change. */
const restShare = 20

/**
 * Keeps the host's own firewall from refusing what pods send: Docker, ufw and many a server's rules drop all that is
 * forwarded. What lets pods through stands in each chain that refuses, and is put back when it vanishes.
 */
export class HostFirewall {
  readonly #options: HostFirewallOptions
  readonly #mark: string
  readonly #reported = new Set<string>()
  /** By owner: what else must get to this host. */
  readonly #admitted = new Map<string, Passage[]>()
  #legacyTimer: ReturnType<typeof setInterval> | undefined
  #restTimer: ReturnType<typeof setTimeout> | undefined
  #looking: Promise<void> | undefined
  #isDue = false
  #isStopped = false

  constructor(options: HostFirewallOptions) {
    this.#options = options
    this.#mark = `skein-${options.instance}`
  }

  /** Resolves once pods get through, or it is logged why not. */
  async start(): Promise<void> {
    await this.#look()
    if (this.#isStopped) return
    this.#legacyTimer = setInterval(() => {
      if (hasLegacyRules()) this.changed()
    }, legacyIntervalMs)
  }

  admit(owner: string, passages: Passage[]): void {
    if (Bun.deepEquals(passages, this.#admitted.get(owner) ?? [])) return
    this.#admitted.set(owner, passages)
    this.changed()
  }

  /** To be called when others changed the host's rules. */
  changed(): void {
    this.#isDue = true
    if (this.#looking === undefined && this.#restTimer === undefined && !this.#isStopped) void this.#look()
  }

  /** Ends; the rules stay. */
  async stop(): Promise<void> {
    this.#isStopped = true
    clearInterval(this.#legacyTimer)
    clearTimeout(this.#restTimer)
    await this.#looking
  }

  /** Leaves nothing of this instance in the host's chains. */
  async remove(): Promise<void> {
    await this.#place(() => [])
  }

  async #look(): Promise<void> {
    this.#isDue = false
    const start = performance.now()
    const { forward, input } = this.#options
    this.#looking = this.#place((hook) => (hook === 'input' ? input.concat(...this.#admitted.values()) : forward))
    await this.#looking
    this.#looking = undefined
    if (this.#isStopped) return
    const rest = (performance.now() - start) * restShare
    this.#restTimer = setTimeout(() => {
      this.#restTimer = undefined
      if (this.#isDue) this.changed()
    }, rest)
  }

  async #place(wanted: (hook: Hook) => Passage[]): Promise<void> {
    const { nftables, log } = this.#options
    try {
      for (const { hook, place, name, chain, others } of await nftablesChains(
        (command) => nftables.list(command),
        this.#mark,
      ))
        await this.#guarded(name, async () => {
          const placement = placementIn(chain, others, wanted(hook))
          const script = placementScript(place, placement, this.#mark)
          if (script !== undefined) await nftables.run(script)
          this.#report(name, placement)
        })
      if (hasLegacyRules()) await this.#placeLegacy(wanted)
    } catch (error) {
      if (!this.#isStopped) log.warn("the host's firewall cannot be looked at", { error: (error as Error).message })
    }
  }

  async #placeLegacy(wanted: (hook: Hook) => Passage[]): Promise<void> {
    await this.#guarded(legacyName, async () => {
      const program = await legacyProgram()
      for (const { hook, chain, others } of await legacyChains(program, this.#mark)) {
        const placement = placementIn(chain, others, wanted(hook))
        for (const call of placementCalls(chain.name, placement, this.#mark)) await iptables(program, ...call)
        this.#report(`${legacyName} ${chain.name}`, placement)
      }
    })
  }

  /** One chain that cannot be changed, as it is another program's alone, does not keep the others from it. */
  async #guarded(name: string, action: () => Promise<void>): Promise<void> {
    try {
      await action()
      this.#reported.delete(name)
    } catch (error) {
      if (this.#isStopped || this.#reported.has(name)) return
      this.#reported.add(name)
      const { log, forward, input } = this.#options
      const allow = [...forward, ...input].map(textOf).join('; ')
      const what =
        allow === ''
          ? `may have rules left that are marked ${this.#mark}`
          : 'may refuse what pods send, and cannot be changed: allow it there'
      log.warn(`${name} of the host's firewall ${what}`, { allow, error: (error as Error).message })
    }
  }

  #report(chain: string, { add }: Placement): void {
    if (add.length > 0)
      this.#options.log.info("the host's firewall lets pods through", { chain, added: add.map(textOf).join('; ') })
  }
}
