/** The firewall rules for the ports of this node's mirrors. */
import { setAlignedInterval } from '../../../../../mesh/clock/aligned-interval.ts'
import { KeyedMutex } from '../../../../../mesh/concurrency/keyed-mutex.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import { readGeneration } from '../../../../network/netlink/ruleset.ts'
import { families, NetlinkSocket } from '../../../../network/netlink/socket.ts'
import type { NftProgram } from '../../../../network/nftables/nft-program.ts'
import { succeeds } from '../image/program.ts'
import { type Endpoints, mirrorPorts } from './endpoints.ts'

const table = 'table ip skein-mirrors'
const checkMs = 1000

/**
 * The nft script that lets only the peer's host reach each mirror. A pod's packets to another host get this host's address, so
 * they are dropped here, before they leave.
 *
 * A Service or a hostPort with a mirror's port would lead the mirror's connections to a pod. Only the first translation of a
 * connection counts, so they are translated to their own destination before that.
 */
export function guardScript(all: readonly Endpoints[]): string {
  const removal = `${table}\ndelete ${table}\n`
  if (all.length === 0) return removal
  const chain = (type: 'filter' | 'nat', hook: string, ...rules: ((one: Endpoints) => string)[]): string => `
  chain ${hook} {
    type ${type} hook ${hook} priority ${type === 'nat' ? -105 : -1}
    meta l4proto != tcp accept
    tcp dport != ${mirrorPorts.join('-')} accept
    ${rules.flatMap((ruleOf) => all.map((one) => `tcp dport ${one.port} ${ruleOf(one)}`)).join('\n    ')}
  }`
  const fromPeer = ({ local, remote }: Endpoints): string => `ip saddr ${remote} ip daddr ${local}`
  const chains = [
    // An orphaned image may still name the same port with another peer.
    chain(
      'filter',
      'input',
      (one) => `${fromPeer(one)} accept`,
      ({ local }) => `ip daddr ${local} drop`,
    ),
    chain('filter', 'forward', ({ remote }) => `ip daddr ${remote} drop`),
    chain('nat', 'prerouting', (one) => `${fromPeer(one)} dnat to ${one.local}`),
    chain('nat', 'output', ({ remote }) => `ip daddr ${remote} dnat to ${remote}`),
  ]
  return `${removal}${table} {${chains.join('')}\n}\n`
}

/** Writes the rules, and writes them again after a reload of the host's firewall has removed them. */
export class PortGuard {
  readonly #netfilter = new NetlinkSocket(families.netfilter)
  readonly #mutex = new KeyedMutex()
  #endpoints: readonly Endpoints[] = []
  #checkedGeneration: number | undefined
  readonly #repair = new Reconciler({
    reconcile: () => this.#restore(),
    failed: ({ message }) =>
      this.log.warn("the mirrors' firewall rules were not restored; trying again", { error: message }),
    retry: { firstMs: checkMs, maxMs: 60_000 },
    delaysWakeAfterFailure: true,
  })
  readonly #stopChecks = setAlignedInterval(() => this.#repair.wake(), checkMs)

  constructor(
    private readonly nft: Pick<NftProgram, 'run' | 'list'>,
    private readonly log: Logger,
  ) {}

  set(endpoints: readonly Endpoints[]): Promise<void> {
    this.#endpoints = endpoints
    return this.#mutex.run('table', () => this.nft.run(guardScript(endpoints)))
  }

  /** The rules stay, because mirrors work without the agent. */
  async stop(): Promise<void> {
    this.#stopChecks()
    await this.#repair.stop()
    this.#netfilter.close()
  }

  async #restore(): Promise<void> {
    if (this.#endpoints.length === 0) return
    const generation = readGeneration(this.#netfilter)
    if (generation === this.#checkedGeneration) return
    if (!(await succeeds(this.nft.list(`list ${table}`)))) await this.set(this.#endpoints)
    this.#checkedGeneration = generation
  }
}
