/** What other features need of the ingress even while it is unused. */

export { isOurIngress } from './model/classes.ts'
export { gateways } from './model/gateway-kinds.ts'
export { isInRange } from './model/source-address.ts'
export { certResolverOf, ingressRouteKinds, middlewareKinds } from './model/traefik-kinds.ts'
