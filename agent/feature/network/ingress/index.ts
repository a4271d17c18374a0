/** What other features may import of the ingress. Nothing here loads the planner or the proxy. */
export { entrySocket } from './haproxy/paths.ts'
export { allowsNamespace, parentKey } from './model/attachment.ts'
export { attempt } from './model/checks.ts'
export { controllerName, isOurIngress, ownClassName } from './model/classes.ts'
export { type Gateway, gatewayclasses, gateways, type Route, routeKinds } from './model/gateway-kinds.ts'
export { type ClaimingObjects, HostOwners } from './model/host-owners.ts'
export { byAge, commonHost, widerHosts } from './model/hosts.ts'
export { challengesName } from './model/model.ts'
export { passwordFile } from './model/password-file.ts'
export { proxyServiceName, routeSiteOf, seenFrom } from './model/site-view.ts'
export {
  certResolverOf,
  closedByCompose,
  ingressRouteKinds,
  noBackend,
  ourIngressRoutes,
  tlsEntries,
} from './model/traefik-kinds.ts'
export { middlewareCatalogue } from './traefik/catalogue.ts'
export { traefikCrds } from './traefik/crds.ts'
export { type Matcher, parseRule } from './traefik/rule-syntax.ts'
export { WatchedObjects } from './watch/watched-objects.ts'
export { WatchedOwners } from './watch/watched-owners.ts'
