import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { quoted, ValidationError } from '../model/checks.ts'
import { anyHost, nameOf } from '../model/hosts.ts'
import { byPrecedence, entryOf, type PathMatch, type Rule, type Target } from '../model/model.ts'
import { rulesAt, type Scheme } from '../traefik/entry-points.ts'
import { usualPriority } from '../traefik/priorities.ts'
import type { IngressAnnotations } from './annotations.ts'
import { divide } from './canary.ts'

interface Claim {
  ingress: Ingress
  rule: Rule
  only?: Scheme
  /** The rules for the header and cookie switches of its canary. */
  switches?: Rule[]
}

/** The rules of all Ingresses for one host. */
export class HostRules {
  fallback?: Rule[]
  fallbackOf?: Ingress
  /** By path. Ingresses of one namespace can share a path if their entry points or priorities differ. */
  readonly #paths = new Map<string, Claim[]>()

  constructor(readonly host: string) {}

  get author(): Ingress | undefined {
    return this.#paths.values().next().value?.[0]?.ingress ?? this.fallbackOf
  }

  add(
    ingress: Ingress,
    { canary, router: { only, matching } }: IngressAnnotations,
    path: PathMatch,
    target: Target,
    written: string,
  ): void {
    const key = `${path.kind} ${path.value}`
    const claims = this.#paths.get(key) ?? []
    const place = `the path ${quoted(written)} of ${this.host === anyHost ? 'any host' : this.host}`
    const isForeign = (claim: Claim) => claim.ingress.metadata!.namespace !== ingress.metadata!.namespace
    if (canary) {
      const [first] = claims
      if (!first || first.switches || isForeign(first))
        throw new ValidationError(
          `a canary needs an Ingress of its namespace that serves ${place} and has no canary yet`,
          'PathConflict',
        )
      first.switches = divide(first.rule, target, canary)
      return
    }
    const usual = usualPriority(this.host, path)
    const priority = matching?.priority || usual
    const overlaps = (claim: Claim) => !only || !claim.only || claim.only === only
    const rival = claims.find(
      (claim) => isForeign(claim) || (overlaps(claim) && (claim.rule.router?.priority ?? usual) === priority),
    )
    if (rival)
      throw new ValidationError(
        `${place} is served by ${nameOf(rival.ingress)} already: remove one of the two`,
        'PathConflict',
      )
    const rule = {
      path,
      values: [],
      targets: [target],
      owner: ingress,
      namespace: ingress.metadata!.namespace,
      router: matching && { priority, object: ingress },
    }
    entryOf(this.#paths, key, () => []).push({ ingress, rule, only })
  }

  /** In the order of precedence. */
  at(scheme: Scheme): Rule[] {
    const rules = [...this.#paths.values()].flatMap((claims) =>
      claims.flatMap(({ rule, only, switches = [] }) => {
        // Without Middlewares, a path is served at both ports unless it has a twin. Its own policy redirects to HTTPS.
        const isAtBoth = claims.length === 1 && !rule.targets[0]!.treatment.chain?.some((step) => step.normalizesPath)
        return [...switches, rule].flatMap((one) => rulesAt(scheme, one, isAtBoth ? undefined : only))
      }),
    )
    return rules.sort(byPrecedence)
  }
}
