/** What other features may import of the ingress. Nothing here loads the planner or the proxy. */
export { entrySocket } from './haproxy/paths.ts'
export { controllerName, isOurIngress } from './model/classes.ts'
export { type Gateway, gatewayclasses, gateways, routeKinds } from './model/gateway-kinds.ts'
export { HostOwners } from './model/host-owners.ts'
export { byAge } from './model/hosts.ts'
export { challengesName } from './model/model.ts'
export { certResolverOf, ingressRouteKinds, ourIngressRoutes, tlsEntries } from './model/traefik-kinds.ts'
export { WatchedOwners } from './watch/watched-owners.ts'
