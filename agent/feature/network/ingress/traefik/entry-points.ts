/** The ports at which a route is served, and its TLS options. */
import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { attempt, quoted, ValidationError } from '../model/checks.ts'
import { nameOf } from '../model/hosts.ts'
import { type Rule, respondWith } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'
import { tlsOptionKinds } from '../model/traefik-kinds.ts'
import { tlsOptionCatalogue } from './catalogue.ts'
import { ignoredFields, specFields } from './fields.ts'
import { tellIgnored } from './middlewares.ts'
import { findIn, type Reference, resolve } from './references.ts'

export type Scheme = 'http' | 'https'

/** The only scheme of a route, or undefined for both. As in k3s, `websecure` has TLS whether or not the route asks for it. */
export function onlyScheme(entryPoints: string[], hasTls: boolean): Scheme | undefined {
  const schemes = entryPoints.map((name): Scheme => {
    if (/^(web|http)$/i.test(name)) return 'http'
    if (/^(websecure|https)$/i.test(name)) return 'https'
    throw new ValidationError(`the entry point ${quoted(name)} does not exist: use web or websecure`)
  })
  if (hasTls) return 'https'
  return new Set(schemes).size === 1 ? schemes[0] : undefined
}

const toHttps = { ...respondWith(500), treatment: { forcesTls: true } }

/** What a rule becomes at one port. A rule for HTTPS redirects the plain requests that no other rule takes. */
export function rulesAt(scheme: Scheme, rule: Rule, only: Scheme | undefined): Rule[] {
  if (!only || only === scheme) return [rule]
  return only === 'https' ? [{ ...rule, targets: [toHttps], isLastResort: true }] : []
}

/** Throws ValidationError if the route's TLSOption is missing or asks for client certificates. */
export function checkTlsOptions(
  reference: Reference | undefined,
  { metadata }: KubernetesObject,
  sources: Sources,
): void {
  const own = metadata!.namespace!
  const isDefault = !reference || (reference.name === 'default' && !reference.namespace)
  const options = isDefault
    ? [own, 'kube-system'].flatMap((namespace) => findIn(tlsOptionKinds, `${namespace}/default`, sources) ?? [])
    : [resolve(tlsOptionKinds, reference, own, sources)]
  for (const option of options) {
    const ignored = attempt(() => ignoredFields(specFields(option.spec).values, tlsOptionCatalogue))
    if (ignored instanceof ValidationError)
      throw new ValidationError(`the ${nameOf(option)} is not usable: ${ignored.message}`)
    tellIgnored(option, ignored, sources)
  }
}
