import { keyOf } from '../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import type { Node, Pod, Service } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress, NetworkPolicy } from '../../../../api/schema/generated/types/networking-v1.ts'
import { hasOurStatus } from './model/classes.ts'
import { metadataOf } from './model/model.ts'
import { isReady } from './status/addresses.ts'

/**
 * Whether an object's change can affect the plan. Most changes cannot, and cost only this check. `used` holds the
 * objects that the last plan looked up.
 */
export function changesPlan(
  used: ReadonlySet<string>,
  ref: ResourceRef,
  object: KubernetesObject,
  before?: KubernetesObject,
): boolean {
  const differs = <T>(face: (object: T) => unknown) => !before || !Bun.deepEquals(face(before as T), face(object as T))
  const either = <T>(holds: (object: T) => unknown) => [object, before].some((one) => one && holds(one as T))
  const written = (one: KubernetesObject) => [
    metadataOf(one).generation,
    metadataOf(one).annotations,
    metadataOf(one).labels,
  ]
  switch (ref.kind) {
    case 'Secret':
      return used.has(`secrets ${keyOf(object)}`)
    case 'Service':
      return (
        used.has(`services ${keyOf(object)}`) ||
        either(({ spec }: Service) => spec?.type === 'LoadBalancer' || spec?.externalIPs)
      )
    case 'Pod':
      return (
        either(
          ({ spec }: Pod) =>
            spec?.hostNetwork || spec?.containers.some(({ ports }) => ports?.some(({ hostPort }) => hostPort)),
        ) && differs(({ status }: Pod) => [status?.phase, status?.podIP])
      )
    case 'Node':
      return differs((node: Node) => [written(node), node.status?.addresses, isReady(node)])
    case 'Ingress':
      return differs((one: Ingress) => [
        written(one),
        Boolean(one.status?.loadBalancer?.ingress?.length) && !hasOurStatus(one),
      ])
    case 'ConfigMap':
      return used.has(`configmaps ${keyOf(object)}`)
    case 'NetworkPolicy':
      return either(({ spec }: NetworkPolicy) =>
        spec?.ingress?.some(({ from }) => from?.some(({ ipBlock }) => ipBlock)),
      )
    case 'Gateway':
      return true
    default:
      return differs(written)
  }
}
