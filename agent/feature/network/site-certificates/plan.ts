/** The next step for one desired certificate. Pure. */
import { defaultIssuer, ownIssuer } from './annotations.ts'
import type { DesiredCertificate } from './desired-certificates.ts'
import { acmeRefusal, type NamePolicy, siteCaRefusal, wildcardOver, withoutCoveredNames } from './names.ts'
import { type StoredCertificate, termsText } from './secret.ts'
import type { Issuer } from './settings.ts'

export type Step =
  | { kind: 'rest'; untilMs: number; issuer?: Issuer }
  /** Sign with the cluster's own CA. `why` says why the requested issuer is not used. */
  | { kind: 'sign'; why?: string }
  | { kind: 'order'; issuer: Issuer }
  | { kind: 'refuse'; why: string }

export interface PlanInput {
  issuers: readonly Issuer[]
  policy: NamePolicy
  nowMs: number
}

/** After two thirds of the lifetime by default, and never in the first third, because CAs limit orders. */
function renewalMs({ beginMs, endMs }: StoredCertificate, { terms }: DesiredCertificate): number {
  const lifeMs = endMs - beginMs
  const beforeMs = terms.renewBeforeMs ?? (lifeMs * (terms.renewBeforePercent ?? 100 / 3)) / 100
  return endMs - Math.min(beforeMs, (lifeMs * 2) / 3)
}

/** With the names and terms that are asked for, and not due. */
export function isAsDesired(held: StoredCertificate, wish: DesiredCertificate, nowMs: number): boolean {
  // Orders leave out covered names. A certificate that has them, from an earlier order, is just as good.
  const listed = (names: string[]) => (held.signer === ownIssuer ? names : withoutCoveredNames(names)).toSorted().join()
  const hasNames = listed(held.names) === listed(wish.names)
  const compared = (terms: string) => (wish.terms.hasDefaultKeySize ? terms.replace(/ \d+,/, ',') : terms)
  return hasNames && compared(held.terms) === compared(termsText(wish)) && nowMs < renewalMs(held, wish)
}

/** DNS-01 also proves names that do not lead to the cluster, so such an issuer is closed unless it lists namespaces. */
function namespaceRefusal({ name, dns, namespaces = dns ? [] : ['*'] }: Issuer, namespace: string): string | undefined {
  return namespaces.includes(namespace) || namespaces.includes('*')
    ? undefined
    : `the namespace ${namespace} may not use the issuer ${name}`
}

export function nextStep(
  wish: DesiredCertificate,
  held: StoredCertificate | undefined,
  { issuers, policy, nowMs }: PlanInput,
): Step {
  const { names, terms } = wish
  const isFrom = (signer: string) =>
    held?.signer === signer &&
    isAsDesired(held, wish, nowMs) &&
    // A certificate that was issued while cluster time was ahead is not valid yet.
    (signer !== ownIssuer || held.beginMs <= nowMs)
  const rest = (issuer?: Issuer): Step => ({ kind: 'rest', issuer, untilMs: renewalMs(held!, wish) })
  const first = (obstacleTo: (name: string) => string | undefined) => names.map(obstacleTo).find(Boolean)
  const notOwn = first((name) => siteCaRefusal(name, policy))
  const byOwn = (why?: string): Step => {
    if (notOwn !== undefined) return { kind: 'refuse', why: why ? `${why}, and ${notOwn}` : notOwn }
    return isFrom(ownIssuer) ? rest() : { kind: 'sign', why }
  }
  if (terms.issuer === ownIssuer) return byOwn()

  const issuer = issuers.find(({ name }) => name === terms.issuer) ?? issuers.find(({ name }) => name === defaultIssuer)
  const refusalBy = (one: Issuer) =>
    namespaceRefusal(one, wish.namespace) ?? first((name) => acmeRefusal(name, one.domains, one.dns !== undefined))
  const notAcme = issuer === undefined ? 'no ACME issuer is set up for it' : refusalBy(issuer)
  // A publicly trusted certificate is never replaced by a private one while it is still valid for any of the names.
  const isWorthKeeping =
    held !== undefined &&
    held.signer !== ownIssuer &&
    nowMs < held.endMs &&
    names.some((name) => held.names.includes(name) || held.names.includes(wildcardOver(name)))
  if (issuer === undefined || notAcme !== undefined) {
    const other = issuers.find((one) => refusalBy(one) === undefined)
    const why = other
      ? `${notAcme} (the annotation cert-manager.io/cluster-issuer=${other.name} selects a suitable issuer)`
      : notAcme
    return isWorthKeeping
      ? { kind: 'refuse', why: `${why}, so the current certificate is kept until it expires` }
      : byOwn(why)
  }
  if (isFrom(issuer.server)) return rest(issuer)
  const needsStandIn = !isWorthKeeping && notOwn === undefined && !isFrom(ownIssuer)
  return needsStandIn ? { kind: 'sign', why: `${issuer.name} has not issued one yet` } : { kind: 'order', issuer }
}
