/** Arranges the routes of each host, so that no route takes the requests of a closed or protected one. */
import { restricts, type Step } from './middlewares.ts'
import type { Route } from './routers.ts'

/** Its `priority` also breaks Traefik's ties. */
export type HostRoute = Route & { host: string }

const toHttps: Step = { name: 'skein.to-https', type: 'redirectScheme', values: { scheme: 'https' } }
/** The proxy also serves an HTTP Ingress on port 443, unless it has a Middleware. */
const onlyHttp: Step = { name: 'skein.only-http', type: 'chain', values: {} }

const isGuarded = ({ closed, steps }: Route): boolean => closed !== undefined || steps.some(restricts)
const redirects = ({ steps }: Route): boolean =>
  steps.some(({ type, values }) => type === 'redirectScheme' && values.scheme === 'https')

/** Of two routers with the same priority, the stricter one wins. */
function rankOf(route: Route): number {
  if (route.closed) return route.closed === 'here' ? 5 : 0
  if (route.steps.includes(toHttps)) return 3
  return isGuarded(route) ? 4 : route.isUncertain ? 1 : 2
}

/** A host whose routers are all closed gets no routes. */
export function routesByHost(routes: Route[]): HostRoute[] {
  const hosts = new Set(
    routes.flatMap(({ closed, matches }) => (closed ? [] : matches.flatMap(({ host }) => host ?? []))),
  )
  return [...hosts].flatMap((host) => {
    const own = routes.flatMap((route) => {
      const matches = route.matches.filter((match) => (match.host ?? host) === host)
      return matches.length > 0 ? { ...route, matches } : []
    })
    return separated(own).map((route) => ({ ...route, host, priority: route.priority * 10 + rankOf(route) }))
  })
}

/** A router must not be a way around one that is guarded only at the other scheme. */
function separated(routes: Route[]): Route[] {
  const guarded = routes.filter((route) => !route.isUncertain && isGuarded(route))
  const isAt = (scheme: Route['scheme'], { router, container }: Route) =>
    routes.some((one) => one.scheme === scheme && one.router === router && one.container === container)
  const onlyPlain = guarded.filter((route) => !isAt('https', route))
  const secure = guarded.filter(({ scheme }) => scheme === 'https')
  if (onlyPlain.length + secure.length === 0) return routes
  const kept = routes
    .filter((route) => !route.isUncertain || (isGuarded(route) && onlyPlain.length === 0))
    .map((route) =>
      route.scheme === 'http' && route.steps.length === 0 && !route.closed ? { ...route, steps: [onlyHttp] } : route,
    )
  if (!routes.some((one) => one.scheme === 'http' && !one.closed && !redirects(one))) return kept
  // Traefik's static configuration may have redirected all HTTP.
  const shields = secure
    .filter((route) => !isAt('http', route))
    .map((route): Route => ({ ...route, scheme: 'http', steps: [toHttps, ...route.steps] }))
  return [...kept, ...shields]
}
