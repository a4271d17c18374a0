import type { Informer, ObjectKey } from '../../../api/client/informer.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import { boundSiteOf, isAutonomous, siteLabel, type Verdict, verdictOf } from '../../../api/object/site.ts'
import { namespaces, nodes, pods } from '../../../api/schema/generated/resources.ts'
import type { Namespace, Node, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { fenceMarkOf, isSameFence } from '../object/fencing.ts'
import { nameOf, namespaceOf } from '../object/meta.ts'
import type { Watch } from './controller.ts'
import type { Informers } from './informers.ts'

/**
 * The node's verdict as it applies to this pod. No other site can replace a pod that selects its site, or whose namespace is bound, so
 * it is never given up. A fence counts only for the pods of bound namespaces.
 */
export function verdictFor(pod: Pod, node: KubernetesObject | undefined, isBound = false): Verdict | undefined {
  if (isBound && fenceMarkOf(node)) return 'dead'
  const verdict = verdictOf(node)
  return verdict === 'lost' && (isBound || pod.spec?.nodeSelector?.[siteLabel] !== undefined) ? 'cut-off' : verdict
}

/**
 * A pod is away if its namespace is autonomous and its node is cut off. The other side of the cut manages it, so this side neither
 * deletes nor replaces it.
 */
export class AwayPods {
  readonly #nodes: Informer<Node>
  readonly #namespaces: Informer<Namespace>
  readonly #pods: Informer<Pod>

  constructor(informers: Informers) {
    this.#nodes = informers.of(nodes)
    this.#namespaces = informers.of(namespaces)
    this.#pods = informers.indexed(pods, 'nodeName', (pod) => (pod.spec?.nodeName ? [pod.spec.nodeName] : []))
  }

  readonly has = (pod: Pod): boolean => {
    const namespace = this.#namespaces.get(namespaceOf(pod))
    const node = this.#nodes.get(pod.spec?.nodeName ?? '')
    return isAutonomous(namespace) && verdictFor(pod, node, boundSiteOf(namespace) !== undefined) === 'cut-off'
  }

  isInAutonomousNamespace(object: KubernetesObject): boolean {
    return isAutonomous(this.#namespaces.get(namespaceOf(object)))
  }

  /** Watches that queue the keys of the pods that become away or return. */
  watches(keysOf: (pod: Pod) => ObjectKey[]): Watch[] {
    const ofNode = (node: KubernetesObject) =>
      this.#pods
        .byIndex('nodeName', nameOf(node))
        .filter((pod) => this.isInAutonomousNamespace(pod))
        .flatMap(keysOf)
    return [
      {
        ref: nodes,
        added: () => [],
        updated: (previous, node) =>
          verdictOf(previous) === verdictOf(node) && isSameFence(previous, node) ? [] : ofNode(node),
        deleted: (node) => (verdictOf(node) ? ofNode(node) : []),
      },
      {
        ref: namespaces,
        added: () => [],
        updated: (previous, namespace) =>
          isAutonomous(previous) === isAutonomous(namespace) && boundSiteOf(previous) === boundSiteOf(namespace)
            ? []
            : this.#pods.list(nameOf(namespace)).flatMap(keysOf),
        deleted: () => [],
      },
    ]
  }
}
