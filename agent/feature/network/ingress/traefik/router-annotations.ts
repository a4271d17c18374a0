/** Traefik's annotations on an Ingress. */
import type { HTTPIngressPath, Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { type AnnotationReader, flag, list, nginx, oneOf, traefik } from '../model/annotation-reader.ts'
import { attempt, checkedNumber, ValidationError } from '../model/checks.ts'
import type { PathMatch, RequestPolicy } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { isOurTraefikObject } from '../model/traefik-kinds.ts'
import { checkTlsOptions, onlyScheme, type Scheme } from './entry-points.ts'
import { pathOf } from './matchers.ts'
import { middlewarePolicy } from './middlewares.ts'

export interface Router {
  only?: Scheme
  /** From its Middlewares. */
  policy?: RequestPolicy
  /** Set if paths are matched and ordered as in Traefik, instead of as Kubernetes specifies. */
  matching?: { priority?: number; matcher?: string; syntax?: string }
}

export const tlsOptionsKey = `${traefik}router.tls.options`
/** If one of these is not usable, the Ingress is closed. */
export const protectiveKeys = [`${traefik}router.middlewares`, tlsOptionsKey]

export function readRouter(reader: AnnotationReader, ingress: Ingress, sources: Sources): Router {
  const read = <T>(name: string, parse: (text: string) => T) => reader.read(`${traefik}router.${name}`, parse)
  const options = read('tls.options', (name) => ({ name }))
  const hasTls = [read('tls', flag), read('tls.certresolver', String), options].some(Boolean)
  const only = read('entrypoints', (text) => onlyScheme(list(text), hasTls)) ?? onlyScheme([], hasTls)
  // The default TLSOption of a real Traefik does not apply to Skein's Ingresses.
  if (options || (only !== 'http' && isOurTraefikObject({}, sources.objects))) {
    const refusal = attempt(() => checkTlsOptions(options, ingress, sources))
    if (refusal instanceof ValidationError) reader.bad.set(tlsOptionsKey, refusal)
  }
  const hasMiddlewares = reader.peek(`${traefik}router.middlewares`)
  const policy = read('middlewares', (text) => {
    if (/^(true|t|1)$/i.test(ingress.metadata?.annotations?.[`${nginx}ssl-passthrough`]?.trim() ?? ''))
      throw new ValidationError('Middlewares cannot be applied when TLS is passed through')
    return middlewarePolicy(
      list(text).map((name) => ({ name })),
      ingress,
      0,
      sources,
    )
  })
  const matching = {
    priority: read('priority', (text) => checkedNumber(Number(text), Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)),
    matcher: read('pathmatcher', oneOf('path', 'pathprefix', 'pathregexp')),
    syntax: read('rulesyntax', oneOf('v2', 'v3', 'default')),
  }
  return { only, policy, matching: hasMiddlewares || Object.values(matching).some(Boolean) ? matching : undefined }
}

export function routerPath({ path, pathType }: HTTPIngressPath, { matching }: Router, sources: Sources): PathMatch {
  const name = pathType === 'Exact' ? 'path' : (pathType !== 'Prefix' && matching?.matcher) || 'pathprefix'
  return pathOf(name, path || '/', matching?.syntax, sources)
}

/** The paths that are regular expressions. Throws ValidationError if one is not usable. */
export function routerPatterns({ spec }: Ingress, router: Router, sources: Sources): string[] {
  const paths = (router.matching && spec?.rules?.flatMap(({ http }) => http?.paths ?? [])) || []
  return paths
    .map((path) => routerPath(path, router, sources))
    .flatMap(({ kind, value }) => (kind === 'pattern' ? value : []))
}
