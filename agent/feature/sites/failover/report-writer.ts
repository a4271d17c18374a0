import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { silentNeighboursAnnotation } from '../../../../api/object/site.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { within } from '../../../../mesh/clock/deadline.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { Reconciler } from '../../../framework/reconciler.ts'

/** A write that went to a dead leader is repeated after this time. If it lands later after all, the informer shows it. */
const writeTimeoutMs = 1500

/** Keeps the silent neighbours on this node's Node, in whichever store the client follows. */
export class ReportWriter {
  readonly #nodeName: string
  readonly #informer: Informer<Node>
  readonly #reconciler: Reconciler
  #report = ''

  constructor(
    client: Client,
    nodeName: string,
    log: Logger,
    readonly annotation: string = silentNeighboursAnnotation,
  ) {
    this.#nodeName = nodeName
    this.#informer = createInformer(client, nodes, { fieldSelector: `metadata.name=${nodeName}`, log })
    this.#reconciler = new Reconciler({
      reconcile: () => this.#write(client),
      failed: ({ message }) => log.debug('silent neighbours were not reported; trying again', { error: message }),
      retry: 500,
    })
    // A switch of stores shows as an update too.
    this.#informer.addHandler({ added: () => this.#check(), updated: () => this.#check() })
  }

  get node(): Node | undefined {
    return this.#informer.get(this.#nodeName)
  }

  set(silent: readonly string[]): void {
    this.#report = silent.join()
    this.#check()
  }

  stop(): void {
    this.#informer.stop()
    void this.#reconciler.stop()
  }

  get #isOutdated(): boolean {
    return this.node !== undefined && (this.node.metadata?.annotations?.[this.annotation] ?? '') !== this.#report
  }

  #check(): void {
    if (this.#isOutdated) this.#reconciler.wake()
  }

  async #write(client: Client): Promise<void> {
    if (!this.#isOutdated) return
    const patch = { metadata: { annotations: { [this.annotation]: this.#report || null } } }
    const written = client.resource(nodes).patch(this.#nodeName, patch, { type: 'merge' })
    await within(writeTimeoutMs, written, () => new Error('the write timed out'))
  }
}
