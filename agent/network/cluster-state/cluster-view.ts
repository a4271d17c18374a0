import type { Client } from '../../../api/client/client.ts'
import type { Informer, InformerHandler } from '../../../api/client/informer.ts'
import { createInformer, keyOf } from '../../../api/client/reflector.ts'
import { boundSiteOf } from '../../../api/object/site.ts'
import { endpointslices, namespaces, nodes, pods, services } from '../../../api/schema/generated/resources.ts'
import type { Namespace, Node, Pod, Service } from '../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../api/schema/generated/types/discovery-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'

/** What the network follows of the cluster; keys are `namespace/name`. */
export interface ClusterViewHandlers {
  serviceChanged(key: string): void
  /** A pod of this node. */
  podChanged(key: string): void
  /** `previous` is undefined for a new Node, and `node` for a deleted one. */
  nodeChanged(previous: Node | undefined, node: Node | undefined): void
  namespaceChanged(namespace: Namespace): void
  namespaceRemoved(name: string): void
  /** A namespace, which may grant ports or be bound to a site. */
  grantsChanged(): void
}

const serviceNameLabel = 'kubernetes.io/service-name'

/** Services, EndpointSlices, namespaces and this node's pods, kept current. */
export class ClusterView {
  readonly #services: Informer<Service>
  readonly #slices: Informer<EndpointSlice>
  readonly #pods: Informer<Pod>
  readonly #namespaces: Informer<Namespace>
  readonly #nodes: Informer<Node>

  constructor(client: Client, nodeName: string, handlers: ClusterViewHandlers, log: Logger) {
    this.#services = createInformer(client, services, { log })
    this.#slices = createInformer(client, endpointslices, { log })
    this.#pods = createInformer(client, pods, { log, fieldSelector: `spec.nodeName=${nodeName}` })
    this.#namespaces = createInformer(client, namespaces, { log })
    this.#nodes = createInformer(client, nodes, { log })
    this.#slices.addIndex('service', (slice) => serviceKeys(slice))
    this.#slices.addIndex('node', ({ endpoints }) => [...new Set(endpoints?.flatMap(({ nodeName }) => nodeName ?? []))])
    // Of this node's pods alone: those of the whole cluster would be many.
    this.#slices.addIndex('pod', ({ endpoints }) =>
      (endpoints ?? []).flatMap(({ nodeName: name, targetRef, addresses }) =>
        name === nodeName && targetRef?.uid ? [targetRef.uid, ...addresses] : [],
      ),
    )
    this.#services.addHandler(onEvery((service) => handlers.serviceChanged(keyOf(service))))
    this.#slices.addHandler(onEvery((slice) => serviceKeys(slice).forEach(handlers.serviceChanged)))
    this.#pods.addHandler(onEvery((pod) => handlers.podChanged(keyOf(pod))))
    this.#nodes.addHandler({
      added: (node) => handlers.nodeChanged(undefined, node),
      updated: (previous, node) => handlers.nodeChanged(previous, node),
      deleted: (node) => handlers.nodeChanged(node, undefined),
    })
    this.#namespaces.addHandler({
      added: (namespace) => handlers.namespaceChanged(namespace),
      updated: (_, namespace) => handlers.namespaceChanged(namespace),
      deleted: (namespace) => handlers.namespaceRemoved(namespace.metadata!.name!),
    })
    this.#namespaces.addHandler(
      onEvery((one) => (one.metadata?.annotations || boundSiteOf(one)) && handlers.grantsChanged()),
    )
  }

  async synced(): Promise<void> {
    await Promise.all(this.#informers.map((informer) => informer.synced()))
  }

  service(key: string): Service | undefined {
    return this.#services.get(key)
  }

  serviceKeys(): string[] {
    return this.#services.list().map(keyOf)
  }

  namespace(name: string): Namespace | undefined {
    return this.#namespaces.get(name)
  }

  nodes(): Node[] {
    return this.#nodes.list()
  }

  /** EndpointSlices of a service. */
  slices(key: string): EndpointSlice[] {
    return this.#slices.byIndex('service', key)
  }

  holdsEndpoints(nodeName: string): boolean {
    return this.#slices.byIndex('node', nodeName).length > 0
  }

  /** Services that have endpoints on a node. */
  servicesOn(nodeName: string): Set<string> {
    return new Set(this.#slices.byIndex('node', nodeName).flatMap(serviceKeys))
  }

  /** Services that have pods of this node as endpoints, by the pods' uids or addresses. */
  servicesOf(uidsOrAddresses: string[]): Set<string> {
    return new Set(uidsOrAddresses.flatMap((value) => this.#slices.byIndex('pod', value).flatMap(serviceKeys)))
  }

  pod(key: string): Pod | undefined {
    return this.#pods.get(key)
  }

  stop(): void {
    for (const informer of this.#informers) informer.stop()
  }

  get #informers() {
    return [this.#services, this.#slices, this.#pods, this.#namespaces, this.#nodes]
  }
}

function serviceKeys({ metadata }: EndpointSlice): string[] {
  const service = metadata?.labels?.[serviceNameLabel]
  return service ? [`${metadata.namespace}/${service}`] : []
}

/** A slice may pass from one service to another: both are told. */
const onEvery = <T>(action: (object: T) => void): InformerHandler<T> => ({
  added: action,
  updated(previous, object) {
    action(previous)
    action(object)
  },
  deleted: action,
})
