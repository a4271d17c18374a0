import type { Ingress, IngressClass } from '../../../../../api/schema/generated/types/networking-v1.ts'

/** The controller name by which an IngressClass or GatewayClass selects the built-in proxy. */
export const controllerName = 'skein.local/proxy'
/** The name of the IngressClass and the GatewayClass that are created on first use. */
export const ownClassName = 'skein'
/** The field manager and event source of the proxy. */
export const fieldManager = 'skein-proxy'

/** Whether the addresses in its status are those that we wrote. */
export const hasOurStatus = ({ metadata, status }: Ingress): boolean =>
  (status?.loadBalancer?.ingress?.length ?? 0) > 0 &&
  (metadata?.managedFields ?? []).some(
    ({ manager, fieldsV1 }) => manager === fieldManager && JSON.stringify(fieldsV1 ?? {}).includes('"f:ingress"'),
  )

/**
 * An Ingress without a class belongs to the default class. Without a default class it stays with the controller that
 * serves it, and a new one is Skein's unless another controller is installed.
 */
export function isOurIngress(ingress: Ingress, classes: readonly IngressClass[]): boolean {
  const isOurs = ({ spec }: IngressClass) => spec?.controller === controllerName
  const name = ingress.spec?.ingressClassName ?? ingress.metadata?.annotations?.['kubernetes.io/ingress.class']
  if (name) {
    const named = classes.find(({ metadata }) => metadata?.name === name)
    return named ? isOurs(named) : name === ownClassName
  }
  const defaults = classes.filter(
    ({ metadata }) => metadata?.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true',
  )
  if (defaults.length > 0) return defaults.every(isOurs)
  return ingress.status?.loadBalancer?.ingress?.length ? hasOurStatus(ingress) : classes.every(isOurs)
}
