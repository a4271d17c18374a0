/** Translates a route's Middlewares into a chain of request policies. */

import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { Fields } from '../../../../framework/fields/fields.ts'
import { weightOf } from '../../../../framework/object-work/budget.ts'
import { patternCost } from '../model/budget.ts'
import { attempt, ValidationError } from '../model/checks.ts'
import { nameOf } from '../model/hosts.ts'
import { entryOf, maxCounters, type RequestPolicy, stepsOf } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { middlewareKinds } from '../model/traefik-kinds.ts'
import { accessMiddlewares, type MiddlewareContext } from './access-middlewares.ts'
import { middlewareCatalogue } from './catalogue.ts'
import { ignoredFields, specFields } from './fields.ts'
import { headers } from './headers-middleware.ts'
import { pathMiddlewares } from './path-middlewares.ts'
import { type Reference, referenceIn, resolve } from './references.ts'

const maxMiddlewares = 32
/** What the use of even an empty Middleware costs. */
const bytesPerUse = 128

/** For each plan, because a translation also depends on Secrets and Services. */
const translations = new WeakMap<Sources, Map<KubernetesObject, ReturnType<typeof readMiddleware> | ValidationError>>()

const textTypes = [
  ...['html', 'css', 'plain', 'javascript', 'xml', 'csv'].map((name) => `text/${name}`),
  ...['javascript', 'json', 'xml', 'xhtml+xml', 'atom+xml', 'rss+xml'].map((name) => `application/${name}`),
  'image/svg+xml',
]

const translators: Record<string, (options: Fields, context: MiddlewareContext) => RequestPolicy> = {
  ...pathMiddlewares,
  ...accessMiddlewares,
  headers,
  buffering: (options) => ({ maxBodyBytes: options.number('maxRequestBodyBytes') }),
  retry: (options) => ({ connectAttempts: Math.min(options.number('attempts', 1) ?? 1, 10) }),
  compress(options) {
    const [included, excluded] = [options.texts('includedContentTypes'), options.texts('excludedContentTypes')]
    const types = (included.length > 0 ? included : textTypes).filter((type) => type && !excluded.includes(type))
    return types.length > 0 ? { compressedTypes: types } : {}
  },
}

/** Pods behind Traefik trust these headers, so the client must not choose them. */
export const traefikHeaders: string[] = [
  'x-replaced-path',
  ...['prefix', 'uri', 'method', 'server', 'tls-client-cert', 'tls-client-cert-info'].map(
    (name) => `x-forwarded-${name}`,
  ),
]

/** What Traefik does before the first Middleware. */
const firstStep: RequestPolicy = { normalizesPath: true, requestHeaders: [{ remove: traefikHeaders }] }

export function tellIgnored(object: KubernetesObject, fields: string[], sources: Sources): void {
  if (fields.length > 0)
    sources.tell(object, {
      reason: 'IgnoredFields',
      message: `these fields are ignored: ${fields.slice(0, 24).join(', ')}`,
    })
}

/** `members` are those of a chain. */
export function readMiddleware(context: MiddlewareContext): { policy?: RequestPolicy; members: Reference[] } {
  const { middleware, sources } = context
  const spec = specFields(middleware.spec)
  tellIgnored(middleware, ignoredFields(spec.values, middlewareCatalogue), sources)
  const [type, ...others] = Object.keys(spec.values)
  if (!type || others.length > 0 || !spec.values[type] || Array.isArray(spec.values[type]))
    throw new ValidationError('spec must have exactly one object, such as basicAuth or headers')
  return {
    policy: translators[type]?.(spec.child(type), context),
    members: spec.child('chain').children('middlewares').map(referenceIn),
  }
}

/**
 * Throws ValidationError if any Middleware cannot be applied. The route must then be closed.
 * @param index of the route in its object
 */
export function middlewarePolicy(
  references: Reference[],
  object: KubernetesObject,
  index: number,
  sources: Sources,
): RequestPolicy {
  const { namespace, name } = object.metadata!
  const chain = [firstStep]
  const translated = translations.get(sources) ?? translations.set(sources, new Map()).get(sources)!
  let count = 0
  const add = (reference: Reference, from: string) => {
    if (++count > maxMiddlewares)
      throw new ValidationError(`it has more than ${maxMiddlewares} Middlewares, or a chain that contains itself`)
    const middleware = resolve(middlewareKinds, reference, from, sources)
    const id = `${namespace}/${name} ${object.kind} ${index} ${count}`
    sources.budget.chargeReading(object, bytesPerUse + weightOf(middleware.spec))
    const read = entryOf(translated, middleware, () => attempt(() => readMiddleware({ sources, middleware })))
    if (read instanceof ValidationError)
      throw new ValidationError(`the ${nameOf(middleware)} is not usable: ${read.message}`)
    const limits = read.policy?.limits?.map((limit) => ({ ...limit, id }))
    if (read.policy) chain.push(limits ? { ...read.policy, limits } : read.policy)
    for (const member of read.members) add(member, middleware.metadata!.namespace!)
  }
  for (const reference of references) add(reference, namespace!)
  if (chain.filter(({ limits }) => limits).length > maxCounters)
    throw new ValidationError(`it has more than ${maxCounters} limits`)
  // These two are properties of the whole route.
  return Object.assign({ chain }, ...chain.filter((step) => step.compressedTypes ?? step.connectAttempts))
}

/** How many conditions of the budget the Middlewares take in each backend. */
export const middlewareCost = (policy: RequestPolicy): number =>
  stepsOf(policy)
    .flatMap(({ substitution, literalCors }) => [
      substitution?.pattern,
      substitution?.pattern,
      ...(literalCors?.originPatterns ?? []),
      ...(literalCors?.allowOrigins ?? []),
    ])
    .reduce((sum, pattern) => sum + patternCost(pattern ?? ''), 0)
