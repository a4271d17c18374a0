import type { Ingress, IngressClass } from '../../../../api/schema/generated/types/networking-v1.ts'

/** What an IngressClass or a GatewayClass names to be served by the nodes' own proxy. */
export const controllerName = 'skein.local/proxy'
/** The class of either kind that is made when something first needs it. */
export const ownClassName = 'skein'
/** Who writes statuses and events. */
export const fieldManager = 'skein-proxy'

/** Whether the addresses in its status are those that we wrote. */
export const hasOurStatus = ({ metadata, status }: Ingress): boolean =>
  (status?.loadBalancer?.ingress?.length ?? 0) > 0 &&
  (metadata?.managedFields ?? []).some(
    ({ manager, fieldsV1 }) => manager === fieldManager && JSON.stringify(fieldsV1 ?? {}).includes('"f:ingress"'),
  )

/**
 * One without a class is of the default class. Where there is none, it stays with whoever serves it, and a new one is ours
 * unless another controller is installed.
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
