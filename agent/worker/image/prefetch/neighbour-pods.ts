import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { autonomyLabel, siteOf } from '../../../../api/object/site.ts'
import { namespaces, nodes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Namespace, Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'

export interface NeighbourPodsOptions {
  client: Client
  nodeName: string
  log: Logger
}

/** The pods of autonomous namespaces on the other nodes of this site. Without such a namespace, it watches no pod or node. */
export class NeighbourPods {
  readonly #options: NeighbourPodsOptions
  readonly #changed: () => void
  readonly #namespaces: Informer<Namespace>
  readonly #pods = new Map<string, Informer<Pod>>()
  #nodes: Informer<Node> | undefined

  constructor(options: NeighbourPodsOptions, changed: () => void) {
    this.#options = options
    this.#changed = changed
    const { client, log } = options
    this.#namespaces = createInformer(client, namespaces, { log, labelSelector: `${autonomyLabel}=site` })
    this.#namespaces.addHandler({ added: changed, deleted: changed })
  }

  get ownLabels(): Record<string, string> {
    return this.#nodes?.get(this.#options.nodeName)?.metadata?.labels ?? {}
  }

  /** Also starts and stops the watches that the result depends on. */
  list(): Pod[] {
    if (this.#namespaces.list().length === 0) this.#unwatch()
    else this.#watch()
    const all = [...this.#pods.values()].flatMap((informer) => informer.list())
    return all.filter(({ metadata }) => this.#namespaces.get(metadata!.namespace!) !== undefined)
  }

  stop(): void {
    this.#namespaces.stop()
    this.#unwatch()
  }

  #watch(): void {
    const { client, nodeName, log } = this.#options
    const changed = this.#changed
    if (this.#nodes === undefined) {
      this.#nodes = createInformer(client, nodes, { log })
      const updated = (before: Node, node: Node) => {
        if (!Bun.deepEquals(before.metadata?.labels, node.metadata?.labels)) changed()
      }
      this.#nodes.addHandler({ added: changed, updated, deleted: changed })
    }
    const site = siteOf(this.#nodes.get(nodeName))
    const inSite = this.#nodes.list().filter((node) => site !== undefined && siteOf(node) === site)
    const names = new Set(inSite.map(({ metadata }) => metadata!.name!).filter((name) => name !== nodeName))
    for (const [name, informer] of this.#pods) {
      if (names.has(name)) continue
      informer.stop()
      this.#pods.delete(name)
    }
    for (const name of names.difference(this.#pods)) {
      const informer = createInformer(client, pods, { log, fieldSelector: `spec.nodeName=${name}` })
      informer.addHandler({ added: changed, updated: changed, deleted: changed })
      this.#pods.set(name, informer)
    }
  }

  #unwatch(): void {
    for (const informer of [this.#nodes, ...this.#pods.values()]) informer?.stop()
    this.#nodes = undefined
    this.#pods.clear()
  }
}
