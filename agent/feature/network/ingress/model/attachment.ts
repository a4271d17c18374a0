/** Which Gateway a route names, and which namespaces a listener accepts routes from. */
import { namespaces } from '../../../../../api/schema/generated/resources.ts'
import { compileSelector } from '../../../../network/policy/selector.ts'
import { type Gateway, gatewayGroup, type Listener, type ParentReference, type Route } from './gateway-kinds.ts'
import type { Objects } from './plan-input.ts'

/** `namespace/name`, or undefined if the parent is not a Gateway. */
export function parentKey(route: Route, reference: ParentReference): string | undefined {
  const { group = gatewayGroup, kind = 'Gateway', namespace = route.metadata!.namespace, name } = reference
  return group === gatewayGroup && kind === 'Gateway' ? `${namespace}/${name}` : undefined
}

export function allowsNamespace(
  gateway: Gateway,
  listener: Listener,
  namespace: string,
  objects: Pick<Objects, 'get'>,
): boolean {
  const { from = 'Same', selector } = listener.allowedRoutes?.namespaces ?? {}
  if (from === 'Same') return namespace === gateway.metadata!.namespace
  if (from !== 'Selector' || !selector) return from === 'All'
  return compileSelector(selector, false, () => {}).matches(objects.get(namespaces, namespace)?.metadata?.labels ?? {})
}
