import { isIPv4 } from 'node:net'
import { canonicalHost } from '../../../../../api/object/host-claims.ts'
import { namespaces, networkpolicies, nodes, pods, services } from '../../../../../api/schema/generated/resources.ts'
import type { Service, ServicePort } from '../../../../../api/schema/generated/types/core-v1.ts'
import { allowedAddressesAnnotation } from '../../../../../api/schema/service/port-grants.ts'
import { serviceAccessRule } from '../../../../../api/schema/warning/ingress-access.ts'
import { familyOfText, ofFamily } from '../../../../network/address/address.ts'
import { EgressFilter } from '../../../../network/address/egress-filter.ts'
import { serviceFamilies } from '../../../../network/address/service-families.ts'
import { reachableEndpoints } from '../../../../network/services/service-frontends.ts'
import { list } from './annotation-reader.ts'
import type { Budget } from './budget.ts'
import { attempt, checkedHost, MissingObject, ValidationError } from './checks.ts'
import { checkGranted, serviceKeyOf } from './destinations.ts'
import { entryOf, type Upstream } from './model.ts'
import type { Objects, PlanInput } from './plan-input.ts'
import { serviceOptions } from './service-annotations.ts'
import { destinationsAnnotation } from './setting-names.ts'
import { isInRange, sourceAddress } from './source-address.ts'

const protocols = new Map<string | undefined, Upstream['protocol']>([
  ['kubernetes.io/h2c', 'h2c'],
  ['h2c', 'h2c'],
  ['grpc', 'h2c'],
  ['https', 'https'],
  ['kubernetes.io/wss', 'https'],
])

const maxNamesPerNamespace = 64

/** `remarks` are warnings about an upstream that is still usable. */
export interface Resolved {
  upstream: Upstream
  remarks: ValidationError[]
}

const notAllowed = (address: string, of: string) =>
  new ValidationError(
    `the endpoint ${address} of ${of} is ignored: routes can lead to pods and other machines, and to a node only if an administrator adds its address to the annotation ${allowedAddressesAnnotation} of the Namespace`,
    'EndpointNotAllowed',
  )

/** Finds the endpoints of Services and host names for one plan. Throws ValidationError if they cannot be used. */
export class Upstreams {
  /** The outside host names that have to be looked up, by namespace. */
  readonly names = new Map<string, Set<string>>()
  /** The destinations that every namespace may use. */
  commonGrants: readonly string[] = []
  /** By the upstream's name. */
  readonly #upstreams = new Map<string, Resolved>()
  readonly #withStandby = new Set<string>()
  readonly #sourceAddresses = new Map<string, string | undefined>()
  readonly #reach: EgressFilter
  readonly #podRanges: string[]

  constructor(
    readonly objects: Objects,
    readonly facts: PlanInput,
    readonly budget: Budget,
    readonly used: Set<string>,
  ) {
    this.#podRanges = [facts.clusterCidr ?? '', facts.secondary?.clusterCidr ?? ''].filter(Boolean)
    this.#reach = new EgressFilter(objects.list(nodes), objects.list(pods), facts, (name) =>
      objects.get(namespaces, name),
    )
  }

  ofService(key: string, wanted: number | string | undefined, followsNames = true): Resolved {
    this.used.add(`services ${key}`)
    const service = this.objects.get(services, key)
    const refuse = (end: string) => new ValidationError(`the Service ${key} ${end}`, 'BackendNotFound')
    if (!service) throw new MissingObject('Service', key, 'BackendNotFound')
    const rule = serviceAccessRule(service.metadata?.annotations)
    if (rule)
      throw new ValidationError(
        `the Service ${key} gets no requests, because its annotation ${rule.key} ${rule.why}`,
        'Closed',
      )
    const ports = (service.spec?.ports ?? []).filter(({ protocol = 'TCP' }) => protocol === 'TCP')
    const port = ports.find(({ name, port }) => wanted !== undefined && (name === wanted || port === wanted))
    const number = Number(port?.targetPort) || (port?.port ?? wanted)
    if (service.spec?.type === 'ExternalName' && typeof number === 'number') {
      if (!followsNames) throw refuse('is an ExternalName behind another one: name its destination directly')
      const host = canonicalHost(service.spec.externalName ?? '')
      const found = attempt(() => this.ofHost(service.metadata!.namespace!, host, number, { followsNames: false }))
      if (found instanceof ValidationError) throw refuse(`is an ExternalName, and ${found.message}`)
      const { scheme, hidesHost } = serviceOptions(service)
      const own = { ...protocolOf(scheme, port ?? { port: number }), hidesHost }
      return found.upstream.protocol === 'http' ? { ...found, upstream: { ...found.upstream, ...own } } : found
    }
    if (!port) {
      throw refuse(
        `has no TCP port ${wanted ?? 'without a number'}: it has ${ports.map(({ port }) => port).join(', ') || 'none'}`,
      )
    }
    return entryOf(this.#upstreams, `${key}:${port.port}`, () => this.#resolve(key, service, port))
  }

  /** Throws unless the namespace may use this Service key, host name or address. */
  checkGranted(namespace: string, destination: string): void {
    const own = this.objects.get(namespaces, namespace)?.metadata?.annotations?.[destinationsAnnotation] ?? ''
    checkGranted(destination, namespace, [...this.commonGrants, ...list(own)])
  }

  serviceKeyOf(host: string): string | undefined {
    return serviceKeyOf(
      host,
      this.facts.clusterDomain ?? 'cluster.local',
      (name) => this.objects.get(namespaces, name) !== undefined,
    )
  }

  ofHost(namespace: string, host: string, port: number, { followsNames = true, isGranted = false } = {}): Resolved {
    const key = this.serviceKeyOf(checkedHost(host))
    if (!isGranted) this.checkGranted(namespace, key ?? host)
    if (key) return this.ofService(key, port, followsNames)
    const names = entryOf(this.names, namespace, () => new Set())
    if (!names.has(host) && names.size >= maxNamesPerNamespace)
      throw new ValidationError(`the namespace uses more than ${maxNamesPerNamespace} outside host names`, 'OverBudget')
    if (!isIPv4(host)) names.add(host)
    const addresses = isIPv4(host) ? [host] : this.facts.resolved?.get(host)
    // Whoever controls a name could point it at another namespace's pod.
    const { allowed = [], barred = [] } = Object.groupBy(addresses ?? [], (address) =>
      this.#reach.allows(namespace, address) && !this.#podRanges.some((range) => isInRange(address, range))
        ? 'allowed'
        : 'barred',
    )
    const remarks = barred.map((address) => notAllowed(address, host))
    if (addresses?.length === 0)
      remarks.push(
        new ValidationError(
          `${host} has no ${this.#podRanges.map(familyOfText).join(' or ') || 'IPv4'} address in DNS`,
          'BackendNotFound',
        ),
      )
    const endpoints = allowed.map((address) => `${address}:${port}`)
    return {
      upstream: { name: `${namespace}/${host}.:${port}`, endpoints, protocol: 'http', hasAffinity: false },
      remarks,
    }
  }

  /** Whether it has no endpoints. A change of that answer causes a new plan. */
  isEmpty({ name, endpoints }: Upstream): boolean {
    this.#withStandby.add(name)
    return endpoints.length === 0
  }

  /** The Service's upstreams with their current endpoints, and whether the change also needs a new plan. */
  now(key: string): { upstreams: Upstream[]; needsPlan: boolean } {
    if (!this.budget.fitsEndpoints(key)) return { upstreams: [], needsPlan: true }
    const service = this.objects.get(services, key)
    const upstreams: Upstream[] = []
    let needsPlan = this.budget.tooLarge.has(key)
    for (const port of service?.spec?.ports ?? []) {
      const planned = this.#upstreams.get(`${key}:${port.port}`)
      if (!planned || (port.protocol ?? 'TCP') !== 'TCP') continue
      const { upstream, remarks } = this.#resolve(key, service!, port)
      needsPlan ||= remarks.join() !== planned.remarks.join()
      needsPlan ||= this.#withStandby.has(upstream.name) && this.isEmpty(upstream) !== this.isEmpty(planned.upstream)
      upstreams.push(upstream)
    }
    return { upstreams, needsPlan }
  }

  #endpoints(key: string, service: Service, port: ServicePort, isSticky?: true) {
    const { nodeName } = this.facts
    const zone = this.objects.get(nodes, nodeName)?.metadata?.labels?.['topology.kubernetes.io/zone']
    const facts = {
      family: serviceFamilies(service)[0]!,
      nodeName,
      zone,
      surroundings: this.facts.surroundings?.(),
    } as const
    const { cluster, local } = reachableEndpoints(service, this.objects.slicesOf(key), port, facts, isSticky)
    const staysLocal =
      service.spec?.externalTrafficPolicy === 'Local' || service.spec?.internalTrafficPolicy === 'Local'
    const { allowed = [], barred } = Object.groupBy(staysLocal && local.length > 0 ? local : cluster, ({ address }) =>
      this.#reach.allows(service.metadata!.namespace!, address) ? 'allowed' : 'barred',
    )
    const valid = allowed.filter(({ port }) => port > 0 && port < 65_536)
    // HAProxy takes the port after the last colon, and allows no brackets in a server's name.
    return { endpoints: valid.map(({ address, port }) => `${address}:${port}`), barred }
  }

  #resolve(key: string, service: Service, port: ServicePort) {
    const { endpoints, barred } = this.#endpoints(key, service, port)
    const isAvoiding = Boolean(this.facts.surroundings?.().avoided.size)
    const { scheme, hidesHost, sticky, remarks } = serviceOptions(service)
    if (barred) remarks.push(notAllowed(barred[0]!.address, `the Service ${key}`))
    const { nodeName, hostAddresses } = this.facts
    const family = serviceFamilies(service)[0]!
    const [range] = ofFamily(this.#podRanges, family)
    const namespace = service.metadata!.namespace!
    const address = entryOf(this.#sourceAddresses, `${namespace} ${family}`, () =>
      sourceAddress(
        this.objects.get(nodes, nodeName),
        hostAddresses,
        this.objects.list(networkpolicies, namespace),
        family,
      ),
    )
    const upstream: Upstream = {
      name: `${key}:${port.port}`,
      endpoints,
      stickyEndpoints: isAvoiding ? this.#endpoints(key, service, port, true).endpoints : undefined,
      ...protocolOf(scheme, port),
      source: address && range ? { address, range } : undefined,
      hasAffinity: service.spec?.sessionAffinity === 'ClientIP',
      sticky,
      hidesHost,
    }
    return { upstream, remarks }
  }
}

function protocolOf(scheme: string | undefined, { appProtocol, port, name = '' }: ServicePort) {
  const named = scheme ?? appProtocol?.toLowerCase()
  const suggestsTls = !appProtocol && (scheme ? scheme === 'https' : port === 443 || name.startsWith('https'))
  return { protocol: protocols.get(named) ?? 'http', suggestsTls }
}
