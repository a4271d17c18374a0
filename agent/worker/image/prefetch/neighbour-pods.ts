import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { boundSiteOf, isAutonomous, siteOf } from '../../../../api/object/site.ts'
import { namespaces, nodes, pods } from '../../../../api/schema/generated/resources.ts'
import type { Namespace, Node, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { PodTemplates } from './pod-templates.ts'
import type { WaitingUpdate } from './update-puller.ts'
import { couldFailOver } from './wanted-images.ts'

export interface NeighbourPodsOptions {
  client: Client
  nodeName: string
  isEligibleNode(pod: Pod, node: Node): boolean
  log: Logger
}

/**
 * The pods that this node may have to start while its site is cut off: those of the site's other nodes, and the future
 * pods of the namespaces that are bound to the site. Without an autonomous namespace, it watches only namespaces.
 */
export class NeighbourPods {
  readonly #options: NeighbourPodsOptions
  readonly #changed: () => void
  readonly #namespaces: Informer<Namespace>
  readonly #pods = new Map<string, Informer<Pod>>()
  readonly #templates = new Map<string, PodTemplates>()
  #nodes: Informer<Node> | undefined

  constructor(options: NeighbourPodsOptions, changed: () => void) {
    this.#options = options
    this.#changed = changed
    const { client, log } = options
    this.#namespaces = createInformer(client, namespaces, { log })
    this.#namespaces.addHandler({ added: changed, updated: changed, deleted: changed })
  }

  /** Also starts and stops the watches that the result depends on. */
  list(): Pod[] {
    this.#adjustWatches()
    const running = [...this.#pods.values()]
      .flatMap((informer) => informer.list())
      .filter((pod) => couldFailOver(pod, this.#namespaces.get(pod.metadata!.namespace!)))
    const future = [...this.#templates.values()].flatMap((templates) => templates.list())
    const self = this.#nodes?.get(this.#options.nodeName)
    return [...running, ...future].filter((pod) => self && this.#options.isEligibleNode(pod, self))
  }

  waitingUpdates(ownPods: readonly Pod[]): WaitingUpdate[] {
    this.#adjustWatches()
    return [...this.#templates.values()].flatMap((templates) => templates.waitingUpdates(ownPods))
  }

  stop(): void {
    this.#namespaces.stop()
    this.#unwatch()
  }

  #adjustWatches(): void {
    if (this.#namespaces.list().some(isAutonomous)) this.#watch()
    else this.#unwatch()
  }

  #watch(): void {
    const { client, nodeName, log } = this.#options
    const changed = this.#changed
    if (this.#nodes === undefined) {
      this.#nodes = createInformer(client, nodes, { log })
      const updated = (before: Node, node: Node) => {
        if (!Bun.deepEquals([before.metadata?.labels, before.spec], [node.metadata?.labels, node.spec])) changed()
      }
      this.#nodes.addHandler({ added: changed, updated, deleted: changed })
    }
    const site = siteOf(this.#nodes.get(nodeName))
    const inSite = this.#nodes.list().filter((node) => site !== undefined && siteOf(node) === site)
    const names = new Set(inSite.map(({ metadata }) => metadata!.name!).filter((name) => name !== nodeName))
    keepWatches(this.#pods, names, (name) => {
      const informer = createInformer(client, pods, { log, fieldSelector: `spec.nodeName=${name}` })
      informer.addHandler({ added: changed, updated: changed, deleted: changed })
      return informer
    })
    const bound = this.#namespaces.list().filter((one) => site !== undefined && boundSiteOf(one) === site)
    const boundNames = new Set(bound.map(({ metadata }) => metadata!.name!))
    keepWatches(this.#templates, boundNames, (name) => new PodTemplates(this.#options, name, changed))
  }

  #unwatch(): void {
    for (const watch of [this.#nodes, ...this.#pods.values(), ...this.#templates.values()]) watch?.stop()
    this.#nodes = undefined
    this.#pods.clear()
    this.#templates.clear()
  }
}

/** Starts and stops watches so that there is one for each name. */
function keepWatches<Watch extends { stop(): void }>(
  watches: Map<string, Watch>,
  names: Set<string>,
  start: (name: string) => Watch,
): void {
  for (const [name, watch] of watches) {
    if (names.has(name)) continue
    watch.stop()
    watches.delete(name)
  }
  for (const name of names.difference(watches)) watches.set(name, start(name))
}
