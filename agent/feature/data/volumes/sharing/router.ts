import { msUntilNextTick } from '../../../../../mesh/clock/interval-boundary.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { Reconciler, type Requeue } from '../../../../framework/reconciler.ts'
import { formatAddress } from '../../../../network/address/address.ts'
import { ConntrackNetlink, ipProtocols } from '../../../../network/netlink/conntrack.ts'
import { readGeneration } from '../../../../network/netlink/ruleset.ts'
import { families, NetlinkSocket } from '../../../../network/netlink/socket.ts'
import type { NftProgram } from '../../../../network/nftables/nft-program.ts'
import { succeeds } from '../image/program.ts'
import { type Routing, rulesScript, tableOf } from './rules.ts'

const checkMs = 1000

/** Keeps the rules of shared volumes in the kernel, also after a reload of the host's firewall. They outlive the agent. */
export class ShareRouter {
  /** Why the rules are not in force. */
  error: string | undefined
  readonly #netfilter = new NetlinkSocket(families.netfilter)
  #wanted: Routing | undefined
  #applied: Routing | undefined
  #checkedGeneration: number | undefined
  readonly #reconciler = new Reconciler({
    reconcile: () => this.#reconcile(),
    failed: ({ message }) => {
      if (message !== this.error) this.log.warn('the rules of shared volumes were not written', { error: message })
      this.error = message
    },
    retry: { firstMs: checkMs, maxMs: 30_000 },
  })

  constructor(
    private readonly nft: Pick<NftProgram, 'run' | 'list'>,
    private readonly log: Logger,
  ) {}

  /** Resolves to whether the rules are in force. */
  async set(routing: Routing): Promise<boolean> {
    this.#wanted = routing
    const isApplied = (): boolean => Bun.deepEquals(routing, this.#applied)
    // The first call may only join a run that began earlier.
    for (let runs = 0; runs < 2 && !isApplied(); runs++) await this.#reconciler.runNow()
    return isApplied()
  }

  async stop(): Promise<void> {
    await this.#reconciler.stop()
    this.#netfilter.close()
  }

  async #reconcile(): Promise<Requeue> {
    const wanted = this.#wanted!
    const generation = readGeneration(this.#netfilter)
    const isIntact = async (): Promise<boolean> =>
      generation === this.#checkedGeneration || succeeds(this.nft.list(`list ${tableOf(wanted.own)}`))
    if (!Bun.deepEquals(wanted, this.#applied) || !(await isIntact())) {
      await this.nft.run(rulesScript(wanted))
      forgetMisledFlows(wanted)
      this.#applied = wanted
    }
    this.#checkedGeneration = generation
    this.error = undefined
    return wanted.routes.length > 0 ? msUntilNextTick(checkMs) : undefined
  }
}

/** The kernel's client reconnects from the same port, so it would keep its translation to a former primary. */
function forgetMisledFlows({ own, routes }: Routing): void {
  const servers = new Map(routes.map(({ port, server }) => [port, server]))
  const conntrack = new ConntrackNetlink()
  try {
    for (const flow of conntrack.flows(own.includes(':') ? 10 : 2, ipProtocols.tcp)) {
      const server = servers.get(flow.destinationPort)
      if (server && formatAddress(flow.destination) === own && formatAddress(flow.replySource) !== server)
        if (formatAddress(flow.source) === own) conntrack.remove(flow)
    }
  } finally {
    conntrack.close()
  }
}
