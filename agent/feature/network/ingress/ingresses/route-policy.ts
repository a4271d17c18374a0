/** The policy of one path of an Ingress: its annotations, together with those of its host and the cluster's settings. */

import type { Ingress, IngressBackend } from '../../../../../api/schema/generated/types/networking-v1.ts'
import type { PathMatch, RequestPolicy } from '../model/model.ts'
import type { ClusterSettings } from '../nginx/config-map.ts'
import { headers, setOrRemove } from '../nginx/values.ts'
import type { IngressAnnotations } from './annotations.ts'
import { isOwnTarget } from './paths.ts'

export interface Route {
  /** The path as the Ingress has it. */
  written: string
  path: PathMatch
  hasTls: boolean
  ingress: Ingress
  service: IngressBackend['service']
  usesStandby: boolean
  clientCertificate: IngressAnnotations['clientCertificate']
}

export function routePolicy(
  { treatment: own, prefersTls, rewrite, passesTls }: IngressAnnotations,
  settings: ClusterSettings,
  route: Route,
): RequestPolicy {
  const { policy: common, blocked } = settings
  const { path, clientCertificate: { check, headers: identity = [] } = {} } = route
  // By default these exempt cert-manager's HTTP-01 solver, which must be reachable before there is a certificate.
  const isBelow = (prefixes: string[]) => prefixes.some((prefix) => route.written.startsWith(prefix))
  const { passwords, forwardAuth }: RequestPolicy = isBelow(settings.openPaths) ? {} : own
  const authenticates = Boolean(passwords ?? forwardAuth)
  // A route that only redirects elsewhere saves the detour to HTTPS.
  const staysPlain = isBelow(settings.plainPaths) || (rewrite?.redirectStatus && !authenticates && !check)
  const denyFrom = own.denyFrom ?? settings.denyFrom
  const pattern = path.kind === 'pattern' ? path.value : undefined
  return {
    ...common,
    ...own,
    chain: blocked ? [blocked, ...(own.chain ?? [])] : own.chain,
    allowFrom: own.allowFrom ?? settings.allowFrom,
    // TLS passthrough has no chain.
    denyFrom: passesTls && blocked?.denyFrom ? [...blocked.denyFrom, ...(denyFrom ?? [])] : denyFrom,
    forcesTls: !staysPlain && (own.forcesTls || (route.hasTls && prefersTls)),
    clientCertificate: route.written.startsWith('/.well-known/acme-challenge') ? undefined : check,
    passwords,
    forwardAuth: forwardAuth && { ...forwardAuth, headers: [...forwardAuth.headers, ...identity] },
    needsOneCheck: own.needsOneCheck && authenticates,
    rewrite:
      rewrite && (rewrite.redirectStatus || !isOwnTarget(route.ingress, route.written))
        ? { ...rewrite, pattern: pattern ?? '^' }
        : undefined,
    errorPages: own.errorPages && {
      ...own.errorPages,
      headers: [...own.errorPages.headers, ...standbyHeaders(route, '{status}')],
    },
    pathPattern: pattern,
    requestHeaders: [
      ...common.requestHeaders,
      setOrRemove([...identity, ...(route.usesStandby ? standbyHeaders(route, '503') : [])]),
      ...(own.requestHeaders ?? []),
      { remove: passwords && ['authorization'] },
    ],
    responseHeaders: [...common.responseHeaders, ...(own.responseHeaders ?? [])],
    // Without a path, the cookies of two Services on one host would overwrite each other.
    sticky: own.sticky && { ...own.sticky, path: own.sticky.path ?? cookiePath(route) },
  }
}

function cookiePath({ path, written }: Route): string | undefined {
  if (path.kind !== 'pattern') return path.value
  return /[$(*+?[\\^{|]/.test(written) ? undefined : written
}

/** Tell a default backend which Service it stands in for. */
const standbyHeaders = ({ ingress: { metadata }, service }: Route, status: string) =>
  headers({
    'X-Code': status,
    'X-Format': '$http_accept',
    'X-Namespace': metadata!.namespace!,
    'X-Ingress-Name': metadata!.name!,
    'X-Service-Name': service?.name ?? '',
    'X-Service-Port': `${service?.port?.name || (service?.port?.number ?? '')}`,
  })
