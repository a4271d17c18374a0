/** What other features need of the ingress even while it is unused. */
export { gateways } from './model/gateway-kinds.ts'
export { certResolverOf, ingressRouteKinds, middlewareKinds } from './model/traefik-kinds.ts'
