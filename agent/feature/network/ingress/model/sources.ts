import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { configmaps, secrets } from '../../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import { authorityIn } from './authorities.ts'
import { Budget, budgetFactor } from './budget.ts'
import { certificateIn, type ReadCertificate } from './certificates.ts'
import { attempt, checkedText, MissingObject, quoted, ValidationError } from './checks.ts'
import type { Origin } from './destinations.ts'
import { HostOwners } from './host-owners.ts'
import type { Authority, Subrequest } from './model.ts'
import { type Certificate, digestOf, entryOf, type Problem, type Upstream } from './model.ts'
import type { Objects, PlanInput } from './plan-input.ts'
import { type Resolved, Upstreams } from './upstreams.ts'

/** For one object, since each becomes an event. Beyond it only the first of each reason is reported. */
const maxProblems = 16

/** Each CA gets a TLS listener of its own. */
const maxAuthorities = 32

/** Resolves the references of routes for one plan. Throws ValidationError for a reference that cannot be resolved. */
export class Sources {
  /** `resource key` of the Services, Secrets and ConfigMaps that were looked up. Changes to others cannot affect the plan. */
  readonly used = new Set<string>()
  /** Password files by their id: hashes by user. */
  readonly passwords = new Map<string, Map<string, string>>()
  /** All that were asked for, by digest or id, including those that HAProxy refuses. */
  readonly patterns = new Map<string, string>()
  readonly certificates = new Map<string, Certificate>()
  readonly budget: Budget
  readonly #problems = new Map<KubernetesObject, Map<string, Problem>>()
  readonly upstreams: Upstreams
  /** The ids of the CAs that were asked for, by namespace. */
  readonly authorities = new Map<string, Set<string>>()
  #owners: HostOwners | undefined

  constructor(
    readonly objects: Objects,
    readonly facts: PlanInput,
  ) {
    this.budget = new Budget(objects)
    this.upstreams = new Upstreams(objects, facts, this.budget, this.used)
  }

  get owners(): HostOwners {
    this.#owners ??= new HostOwners(this.objects)
    return this.#owners
  }

  get problems(): Problem[] {
    return [...this.#problems.values()].flatMap((problems) => [...problems.values()])
  }

  tell(object: KubernetesObject, problem: { reason: string; message: string }): void {
    const { reason, message } = problem
    const isMissing = problem instanceof MissingObject || undefined
    const problems = entryOf(this.#problems, object, () => new Map())
    const isNewReason = () => !problems.values().some((one) => one.reason === reason)
    if (problems.size < maxProblems || isNewReason()) problems.set(message, { object, reason, message, isMissing })
  }

  /** Returns the result of `make`. A ValidationError is reported on the object instead. */
  orTell<T>(object: KubernetesObject, make: () => T): T | undefined {
    const made = attempt(make)
    if (!(made instanceof ValidationError)) return made
    this.tell(object, made)
    return undefined
  }

  /** @param asker gets the warnings about a Service that is still usable */
  upstream(asker: KubernetesObject, key: string, wanted: number | string | undefined): Upstream {
    return this.#reported(asker, this.upstreams.ofService(key, wanted))
  }

  /** @param isGranted an administrator chose the URL */
  upstreamAt(asker: KubernetesObject, { host, port, isTls }: Origin, isGranted = false): Upstream {
    const found = this.upstreams.ofHost(asker.metadata!.namespace!, host, port, { isGranted })
    return {
      ...this.#reported(asker, found),
      protocol: isTls ? 'https' : 'http',
      sticky: undefined,
      hasAffinity: false,
    }
  }

  /**
   * Like `upstreamAt`, but a host of the asker's own namespace is reached inside this proxy, without DNS. Another
   * namespace's claim is not followed unless it is granted too: any tenant could claim an outside service's name.
   */
  destination(asker: KubernetesObject, origin: Origin, isGranted = false): Subrequest['to'] {
    const { host, port, isTls } = origin
    const namespace = asker.metadata!.namespace!
    const owner = port === (isTls ? 443 : 80) && !this.upstreams.serviceKeyOf(host) && this.owners.namespaceOf(host)
    if (!owner) return this.upstreamAt(asker, origin, isGranted)
    const refusal = attempt(() => this.upstreams.checkGranted(isGranted ? '' : namespace, `${owner}/${host}`))
    if (!refusal) return { ownPort: port }
    const outside = attempt(() => this.upstreamAt(asker, origin, isGranted))
    if (outside instanceof ValidationError) throw refusal
    return outside
  }

  #reported(asker: KubernetesObject, { upstream, remarks }: Resolved): Upstream {
    for (const remark of remarks) this.tell(asker, remark)
    return upstream
  }

  configMap(key: string): Record<string, string> {
    this.used.add(`configmaps ${key}`)
    const found = this.objects.get(configmaps, key)
    if (!found) throw new MissingObject('ConfigMap', key)
    return found.data ?? {}
  }

  authority(key: string): Authority {
    const authority = authorityIn(this.secret(key, 'InvalidCertificateRef'))
    if (typeof authority === 'string') throw new ValidationError(`the Secret ${key} ${authority}`)
    const namespace = key.split('/')[0]!
    const ids = entryOf(this.authorities, namespace, () => new Set())
    const limit = maxAuthorities * budgetFactor(this.objects, namespace)
    if (!ids.has(authority.id) && ids.size >= limit)
      throw new ValidationError(`the namespace uses more than ${limit} CA Secrets`, 'OverBudget')
    ids.add(authority.id)
    if (this.facts.unloadable.has(authority.id))
      throw new ValidationError(`OpenSSL refuses ca.crt or ca.crl of the Secret ${key}: replace it`)
    return authority
  }

  secret(key: string, reason: string): Secret {
    this.used.add(`secrets ${key}`)
    const secret = this.objects.get(secrets, key)
    if (!secret) throw new MissingObject('Secret', key, reason)
    return secret
  }

  /** @param asker gets a warning if the certificate has expired. It is served anyway. */
  certificate(key: string, asker?: KubernetesObject): ReadCertificate {
    const reason = 'InvalidCertificateRef'
    const certificate = certificateIn(this.secret(key, reason))
    if (typeof certificate === 'string') throw new ValidationError(`the Secret ${key} ${certificate}`, reason)
    this.certificates.set(certificate.id, certificate)
    if (this.facts.unloadable.has(certificate.id)) {
      throw new ValidationError(
        `the Secret ${key} has a certificate that OpenSSL refuses: use a key of 2048 bits or P-256, and SHA-256`,
        reason,
      )
    }
    if (asker && certificate.expiresMs < this.facts.nowMs) {
      this.tell(asker, {
        reason: 'CertificateExpired',
        message: `the certificate in the Secret ${key} has expired: renew it`,
      })
    }
    return certificate
  }

  /** Anchors a user's regular expression: to the whole text, case-insensitively to its beginning, or not at all. */
  pattern(source: string, extent: 'whole' | 'begin' | 'anywhere'): string {
    checkedText(source, 1024)
    const pattern = { whole: `^(?:${source})$`, begin: `(?i)^(?:${source})`, anywhere: `(?:${source})` }[extent]
    const digest = digestOf(pattern)
    this.patterns.set(digest, pattern)
    if (!this.facts.unloadable.has(digest)) return pattern
    throw new ValidationError(`${quoted(source)} is not a valid PCRE2 regular expression`)
  }
}
