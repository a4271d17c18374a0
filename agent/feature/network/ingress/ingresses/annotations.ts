/** Combines the annotations that an Ingress has for different controllers. */

import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { accessRulesOf, closedMessage } from '../../../../../api/schema/warning/ingress-access.ts'
import { AnnotationReader, flag, list, nginx, oneOf, traefik } from '../model/annotation-reader.ts'
import { checkedHost, checkedPath } from '../model/checks.ts'
import { type ClientCertificate, type RequestPolicy, stepsOf, type Upstream } from '../model/model.ts'
import { settingsKey } from '../model/setting-names.ts'
import type { Sources } from '../model/sources.ts'
import type { Header } from '../model/template.ts'
import { clientCertificate, forwardAuth, passwords } from '../nginx/authentication.ts'
import { backendProtocol, backendTls, type Canary, canary, errorPages, standby } from '../nginx/backend.ts'
import { annotationCatalogue } from '../nginx/catalogue.ts'
import { type ClusterSettings, restrictsAccess } from '../nginx/config-map.ts'
import { Reading } from '../nginx/reading.ts'
import { requestPolicy } from '../nginx/request-policy.ts'
import { type PathRewrite, redirect, rewriteTarget } from '../nginx/rewrites.ts'
import { few } from '../nginx/values.ts'
import { traefikHeaders } from '../traefik/middlewares.ts'
import { protectiveKeys, type Router, readRouter, tlsOptionsKey } from '../traefik/router-annotations.ts'

export interface IngressAnnotations {
  treatment: RequestPolicy
  /** It asks for an access control that cannot be enforced, so all its requests are refused. */
  isClosed: boolean
  /** The key of such an annotation that its own controller applies to the whole host. */
  closesHosts?: string
  /** Plain requests are sent to HTTPS where the host has a `tls` entry. */
  prefersTls: boolean
  passesTls: boolean
  /** A Service port that suggests TLS gets TLS, as with Traefik. */
  guessesTls?: boolean
  rewrite?: PathRewrite
  appRoot?: string
  aliases?: string[]
  redirectsWww?: boolean
  /** For the whole host. */
  clientCertificate?: { check?: ClientCertificate; headers: Header[] }
  protocol?: Upstream['protocol']
  backendTls?: Upstream['tls']
  /** Gets the requests for a Service without endpoints. */
  standby?: Upstream
  canary?: Canary
  router: Omit<Router, 'policy'>
}

export const hasAccessRules = ({ isClosed, treatment, clientCertificate }: IngressAnnotations): boolean =>
  isClosed ||
  Boolean(clientCertificate) ||
  stepsOf(treatment).some((step) => step.allowFrom ?? step.denyFrom ?? step.passwords ?? step.forwardAuth)

/** Without parsing: any annotation counts, except those of Skein and kubectl. */
export const mayHaveAccessRules = ({ metadata }: Ingress): boolean =>
  Object.keys(metadata?.annotations ?? {}).some((key) => !/^(skein\.local|kubectl\.kubernetes\.io)\//.test(key))

/** Whether the Ingress is closed if this annotation is not usable. */
export const isProtective = (key: string): boolean =>
  protectiveKeys.includes(key) ||
  (key.startsWith(nginx) &&
    !/-(realm|type)$/.test(key) &&
    /^(auth-|proxy-ssl-(secret|name|verify$))/.test(key.slice(nginx.length)))

/** @param reader afterwards holds the annotations that were ignored or not usable */
export function readIngressAnnotations(
  ingress: Ingress,
  sources: Sources,
  settings: ClusterSettings,
  reader = new AnnotationReader(ingress, settings.defaults),
): IngressAnnotations {
  const from = new Reading(reader, ingress, sources)
  const guessesTls = isForTraefik(ingress) || undefined
  const access = accessRulesOf(ingress.metadata?.annotations)
  for (const key of access.settled) reader.read(key, String)
  for (const name of reader.unread.map((key) => key.slice(nginx.length)))
    from.accept(name, ...(annotationCatalogue.get(name)?.harmless ?? []))
  const passesTls = from.read('ssl-passthrough', flag) ?? false
  // `patternHosts` applies it.
  from.read('use-regex', flag)
  // With TLS passthrough the proxy sees no requests. Their annotations then stay unread, and are reported as ignored.
  const ofRequests: Partial<IngressAnnotations> = passesTls ? {} : requestAnnotations(from, settings)
  const { policy, ...router } = readRouter(reader, ingress, sources)
  const wishes = {
    router,
    ...ofRequests,
    treatment: {
      ...ofRequests.treatment,
      ...policy,
      proxyOnlyHeaders: guessesTls && !policy ? traefikHeaders : undefined,
      allowFrom: access.allowFrom,
      denyFrom: access.denyFrom,
      forcesTls: from.read('force-ssl-redirect', flag) || router.only === 'https' || passesTls,
    },
    prefersTls: from.read('ssl-redirect', flag) ?? !policy,
    protocol: backendProtocol(from),
    canary: canary(from),
  }
  for (const remark of reader.remarks) sources.tell(ingress, remark)
  const unusable = [...reader.bad.keys()].filter(isProtective)
  const lacking = [
    ...access.unenforced,
    ...unusable.map((key) => ({
      key,
      why: 'is not usable',
      isHostWide: key.includes('/auth-tls-') || key === tlsOptionsKey,
    })),
  ]
  const message = lacking[0] ? closedMessage(lacking[0]) : closedBySettings(settings)
  if (message) sources.tell(ingress, { reason: 'Closed', message })
  return {
    ...wishes,
    passesTls,
    guessesTls,
    isClosed: message !== undefined,
    closesHosts: lacking.find(({ isHostWide }) => isHostWide)?.key,
  }
}

function requestAnnotations(from: Reading, settings: ClusterSettings): Partial<IngressAnnotations> {
  const hasStandby = from.has('default-backend')
  const fallback = standby(from)
  const usesGlobalAuth = from.read('enable-global-auth', flag) !== false && !from.has('auth-url')
  const checks = {
    passwords: passwords(from),
    forwardAuth: usesGlobalAuth ? globalAuth(from, settings) : forwardAuth(from),
  }
  const isAnyEnough = from.read('satisfy', oneOf('all', 'any')) === 'any'
  return {
    treatment: {
      ...requestPolicy(from, settings, checks.forwardAuth?.copiedHeaders),
      ...checks,
      needsOneCheck: isAnyEnough || undefined,
      errorPages: hasStandby ? errorPages(from, fallback) : undefined,
    },
    standby: fallback,
    clientCertificate: from.has('auth-tls-secret') ? clientCertificate(from) : undefined,
    backendTls: backendTls(from),
    rewrite: redirect(from) ?? rewriteTarget(from),
    appRoot: from.read('app-root', checkedPath),
    aliases: from.read('server-alias', (text) => few(list(text.toLowerCase().replace(/\s/g, ','))).map(checkedHost)),
    redirectsWww: from.read('from-to-www-redirect', flag),
  }
}

function globalAuth({ reader, ingress, sources }: Reading, settings: ClusterSettings): RequestPolicy['forwardAuth'] {
  const global = new AnnotationReader({}, settings.globalAuth)
  const auth = forwardAuth(new Reading(global, ingress, sources), settings.key === settingsKey)
  for (const [key, error] of global.bad) reader.bad.set(`${key} (set by the ConfigMap ${settings.key})`, error)
  return auth
}

function closedBySettings({ key, reader }: ClusterSettings): string | undefined {
  const [name, error] = [...reader.bad].find(([name]) => restrictsAccess(name.slice(nginx.length))) ?? []
  return (
    error &&
    `every request is refused with 503, because ${name!.slice(nginx.length)} in the ConfigMap ${key} is not usable: ${error.message}`
  )
}

function isForTraefik({ metadata, spec }: Ingress): boolean {
  const annotations = metadata?.annotations ?? {}
  const className = spec?.ingressClassName ?? annotations['kubernetes.io/ingress.class']
  return className?.includes('traefik') || Object.keys(annotations).some((key) => key.startsWith(traefik))
}
