import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { namespaces, nodes, pods, secrets, services } from '../../../../api/schema/generated/resources.ts'
import type { Secret, Service, ServicePort } from '../../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../../api/schema/generated/types/discovery-v1.ts'
import { serviceAccessRule } from '../../../../api/schema/warning/ingress-access.ts'
import { EgressFilter } from '../../../network/address/egress-filter.ts'
import type { Surroundings } from '../../../network/address/endpoint-selection.ts'
import { reachableEndpoints } from '../../../network/services/service-frontends.ts'
import { Budget } from './budget.ts'
import { certificateIn, type ReadCertificate } from './certificates.ts'
import { attempt, checkedText, quoted, ValidationError } from './checks.ts'
import { type Certificate, digestOf, entryOf, type Problem, type Upstream } from './model.ts'
import { serviceOptions } from './service-annotations.ts'

/** The cluster objects that a plan is built from. A kind whose CRD is not installed has no objects. */
export interface Objects {
  list<T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string): T[]
  get<T extends KubernetesObject>(ref: ResourceRef<T>, key: string): T | undefined
  slicesOf(serviceKey: string): EndpointSlice[]
}

export interface PlanInput {
  nodeName: string
  serviceCidr: string
  /** Read again at each change of endpoints. */
  surroundings?(): Surroundings
  /** All IP addresses of this machine. */
  hostAddresses: readonly string[]
  /** Where the node itself listens. */
  reservedPorts: readonly number[]
  /** Digests of patterns and ids of certificates that HAProxy would not load. */
  unloadable: ReadonlySet<string>
  nowMs: number
}

/** For one object, since each becomes an event. Beyond it only the first of each reason is reported. */
const maxProblems = 16

const protocols = new Map<string | undefined, Upstream['protocol']>([
  ['kubernetes.io/h2c', 'h2c'],
  ['h2c', 'h2c'],
  ['grpc', 'h2c'],
  ['https', 'https'],
  ['kubernetes.io/wss', 'https'],
])

/** Resolves the references of routes for one plan. Throws ValidationError for a reference that cannot be resolved. */
export class Sources {
  /** `resource key` of the Services and Secrets that were looked up. Changes to others cannot affect the plan. */
  readonly used = new Set<string>()
  /** Password files by their id: hashes by user. */
  readonly passwords = new Map<string, Map<string, string>>()
  /** All that were asked for, by digest or id, including those that HAProxy refuses. */
  readonly patterns = new Map<string, string>()
  readonly certificates = new Map<string, Certificate>()
  readonly budget: Budget
  readonly #problems = new Map<KubernetesObject, Map<string, Problem>>()
  /** By the upstream's name. */
  readonly #upstreams = new Map<string, { upstream: Upstream; remarks: ValidationError[] }>()
  readonly #reach: EgressFilter

  constructor(
    readonly objects: Objects,
    readonly facts: PlanInput,
  ) {
    this.budget = new Budget(objects)
    this.#reach = new EgressFilter(objects.list(nodes), objects.list(pods), facts, (name) =>
      objects.get(namespaces, name),
    )
  }

  get problems(): Problem[] {
    return [...this.#problems.values()].flatMap((problems) => [...problems.values()])
  }

  tell(object: KubernetesObject, { reason, message }: { reason: string; message: string }): void {
    const problems = entryOf(this.#problems, object, () => new Map())
    const isNewReason = () => !problems.values().some((one) => one.reason === reason)
    if (problems.size < maxProblems || isNewReason()) problems.set(message, { object, reason, message })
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
    this.used.add(`services ${key}`)
    const service = this.objects.get(services, key)
    const refuse = (end: string) => new ValidationError(`the Service ${key} ${end}`, 'BackendNotFound')
    if (!service) throw refuse('does not exist: create it, or name another')
    if (service.spec?.type === 'ExternalName') {
      throw refuse('is an ExternalName, which could lead anywhere: give the address in an EndpointSlice instead')
    }
    const rule = serviceAccessRule(service.metadata?.annotations)
    if (rule)
      throw new ValidationError(
        `the Service ${key} gets no requests, because its annotation ${rule.key} ${rule.why}`,
        'Closed',
      )
    const ports = (service.spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP')
    const port = ports.find(({ name, port }) => wanted !== undefined && (name === wanted || port === wanted))
    if (!port) {
      throw refuse(
        `has no TCP port ${wanted ?? 'without a number'}: it has ${ports.map(({ port }) => port).join(', ') || 'none'}`,
      )
    }
    const found = entryOf(this.#upstreams, `${key}:${port.port}`, () => this.#resolve(key, service, port))
    for (const remark of found.remarks) this.tell(asker, remark)
    return found.upstream
  }

  /** The Service's upstreams with their current endpoints, and whether the change also needs a new plan. */
  upstreamsNow(key: string): { upstreams: Upstream[]; needsPlan: boolean } {
    if (!this.budget.fitsEndpoints(key)) return { upstreams: [], needsPlan: true }
    const service = this.objects.get(services, key)
    const upstreams: Upstream[] = []
    let needsPlan = this.budget.tooLarge.has(key)
    for (const port of service?.spec?.ports ?? []) {
      const planned = this.#upstreams.get(`${key}:${port.port}`)
      if (!planned || (port.protocol ?? 'TCP') !== 'TCP') continue
      const { upstream, remarks } = this.#resolve(key, service!, port)
      needsPlan ||= remarks.join() !== planned.remarks.join()
      upstreams.push(upstream)
    }
    return { upstreams, needsPlan }
  }

  #endpoints(key: string, service: Service, port: ServicePort, isSticky?: true) {
    const { nodeName } = this.facts
    const zone = this.objects.get(nodes, nodeName)?.metadata?.labels?.['topology.kubernetes.io/zone']
    const facts = { family: 'IPv4', nodeName, zone, surroundings: this.facts.surroundings?.() } as const
    const { cluster, local } = reachableEndpoints(service, this.objects.slicesOf(key), port, facts, isSticky)
    const staysLocal =
      service.spec?.externalTrafficPolicy === 'Local' || service.spec?.internalTrafficPolicy === 'Local'
    const { allowed = [], barred } = Object.groupBy(staysLocal && local.length > 0 ? local : cluster, ({ address }) =>
      this.#reach.allows(service.metadata!.namespace!, address) ? 'allowed' : 'barred',
    )
    const valid = allowed.filter(({ port }) => port > 0 && port < 65_536)
    return { endpoints: valid.map(({ address, port }) => `${address}:${port}`), barred }
  }

  #resolve(key: string, service: Service, port: ServicePort) {
    const { endpoints, barred } = this.#endpoints(key, service, port)
    const isAvoiding = Boolean(this.facts.surroundings?.().avoided.size)
    const { scheme, sticky, remarks } = serviceOptions(service)
    if (barred) {
      const message = `the endpoint ${barred[0]!.address} of the Service ${key} is ignored: routes can lead to pods and other machines, but not to nodes or Services`
      remarks.push(new ValidationError(message, 'EndpointNotAllowed'))
    }
    const upstream: Upstream = {
      name: `${key}:${port.port}`,
      endpoints,
      stickyEndpoints: isAvoiding ? this.#endpoints(key, service, port, true).endpoints : undefined,
      protocol: protocols.get(scheme ?? port.appProtocol?.toLowerCase()) ?? 'http',
      hasAffinity: service.spec?.sessionAffinity === 'ClientIP',
      sticky,
    }
    return { upstream, remarks }
  }

  secret(key: string, reason: string): Secret {
    this.used.add(`secrets ${key}`)
    const secret = this.objects.get(secrets, key)
    if (!secret) throw new ValidationError(`the Secret ${key} does not exist: create it, or name another`, reason)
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

  /** Anchors a user's regular expression: to the whole text, or case-insensitively to its beginning. */
  pattern(source: string, extent: 'whole' | 'begin'): string {
    checkedText(source, 1024)
    const pattern = extent === 'whole' ? `^(?:${source})$` : `(?i)^(?:${source})`
    const digest = digestOf(pattern)
    this.patterns.set(digest, pattern)
    if (!this.facts.unloadable.has(digest)) return pattern
    throw new ValidationError(`${quoted(source)} is not a valid PCRE2 regular expression`)
  }
}
