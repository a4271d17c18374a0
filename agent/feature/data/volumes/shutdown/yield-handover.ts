import { siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import { type Fence, fencePrefix } from '../../../../control/object/fencing.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import type { HolderContext } from '../holder/plugin.ts'
import type { Group } from './plan.ts'
import { siteHandover } from './site-handover.ts'

/** The pods must stop before the guard freezes them. */
const graceMs = 4000

/**
 * Hands the copied volumes over while this server yields for a fault of its node. It needs no time limit, because the failover
 * replaces a handover that does not finish. A mirror loses nothing in that failover, and a failed disk can send no last copy.
 */
export class YieldHandover {
  #running: AbortController | undefined
  readonly #unsubscribe: () => void

  /** @param resume restarts the pods that have stayed, and lets the holders cancel their handovers */
  constructor(
    private readonly context: HolderContext,
    private readonly host: { bootId(): string; plan(): Group[]; resume(): void },
  ) {
    this.#unsubscribe = context.node.siteLogs.onChange(() => this.#follow())
  }

  get isActive(): boolean {
    return this.#running !== undefined
  }

  stop(): void {
    this.#unsubscribe()
    this.#running?.abort()
  }

  #follow(): void {
    const { node, nodeName, log } = this.context
    const isYielding = node.siteLogs.own?.records.get<Fence>(fencePrefix + nodeName)?.value.yielded?.kind === 'node'
    if (isYielding === this.isActive) return
    this.#running?.abort()
    this.#running = isYielding ? new AbortController() : undefined
    if (!this.#running) return void this.host.resume()
    for (const group of this.host.plan())
      this.#handOver(group, this.#running.signal).catch(({ message }: Error) =>
        log.warn('the handover of a yielding server did not finish', { error: message }),
      )
  }

  async #handOver(group: Group, signal: AbortSignal): Promise<void> {
    const { context } = this
    const {
      volumes,
      pods,
      successors: [to],
    } = group
    if (!to || !volumes.every(siteOwnerOf) || volumes.every(({ status }) => status.mirror)) return
    if (!volumes.every((volume) => context.held(nameOf(volume))?.isPrimary)) return
    const steps = siteHandover(context, this.host.bootId(), 'because the server yields')
    await steps.announce(group, to, signal)
    signal.throwIfAborted()
    await context.node.replicatedUsers.shutdown.suspend(pods, graceMs)
    await steps.untilFlushed(group, signal)
    await steps.complete(group, signal)
    await steps.deletePods(group, signal)
  }
}
