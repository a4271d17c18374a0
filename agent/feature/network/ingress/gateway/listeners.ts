import { claimTime, listenerClaim } from '../../../../../api/object/host-claims.ts'
import { services } from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { nodePorts } from '../../../../network/address/frontend.ts'
import { addressesIn } from '../../../../network/address/service-families.ts'
import { ingressPorts } from '../ingresses/planner.ts'
import { attempt, checkedHost, checkedNumber, quoted, ValidationError } from '../model/checks.ts'
import { controllerName } from '../model/classes.ts'
import {
  type Gateway,
  gatewayclasses,
  gatewayGroup,
  gateways,
  type Listener,
  type Route,
} from '../model/gateway-kinds.ts'
import { anyHost, byAge, byCreation } from '../model/hosts.ts'
import { type Certificate, entryOf, type Rule } from '../model/model.ts'
import { clusterFamilies } from '../model/source-address.ts'
import type { Sources } from '../model/sources.ts'
import { grantedKey } from './grants.ts'

export interface PlannedListener {
  spec: Listener
  host: string
  /** The kinds of routes that it accepts. */
  kinds: string[]
  /** Why it is not accepted. */
  refusal?: ValidationError
  /** Why one of its references cannot be resolved. */
  unresolved?: ValidationError
  certificates: Certificate[]
  isServed: boolean
  /** The attached routes, oldest first, each with the hosts that both the route and the listener match. */
  attached: Map<Route, { hosts: string[]; rules: Rule[] }>
}

export interface PlannedGateway {
  gateway: Gateway
  refusal?: ValidationError
  listeners: PlannedListener[]
  /** It is served at the nodes' addresses. */
  isShared: boolean
  /** The Gateway that already has one of its port and host pairs at the nodes' addresses. */
  rival?: Gateway
  /** The Service that holds its own addresses. */
  service?: Service
}

const kindsByProtocol = new Map([
  ['HTTP', ['HTTPRoute', 'GRPCRoute']],
  ['HTTPS', ['HTTPRoute', 'GRPCRoute']],
  ['TLS', ['TLSRoute']],
])

export const usesTls = ({ protocol }: Listener): boolean => protocol !== 'HTTP'

/** The name of the Gateway's Service in kube-system. */
export const serviceNameOf = ({ metadata }: Gateway): string => `gateway-${metadata!.uid}`

/** Plans the Gateways of Skein's classes. They share the nodes' addresses as long as their ports or hosts differ. */
export function planGateways(sources: Sources): PlannedGateway[] {
  const { objects } = sources
  const serviceOf = (gateway: Gateway) => objects.get(services, `kube-system/${serviceNameOf(gateway)}`)
  // Earlier releases recorded only seconds: of two of one age, the one that is at the nodes' addresses stays there.
  const isSettled = (gateway: Gateway) => Number(Boolean(gateway.status?.addresses?.length) && !serviceOf(gateway))
  const ours = objects
    .list(gateways)
    .filter(({ spec }) => objects.get(gatewayclasses, spec.gatewayClassName)?.spec.controllerName === controllerName)
    .sort((one, other) => byCreation(one, other) || isSettled(other) - isSettled(one) || byAge(one, other))
  const tlsByPort = new Map([
    [ingressPorts.plain, false],
    [ingressPorts.tls, true],
  ])
  const refusals = new Map(
    ours.map((gateway) => [gateway, refusalOf(gateway, sources) ?? overBudget(gateway, sources)]),
  )
  // By the time of each listener's claim: a listener that is added to an old Gateway displaces nobody.
  const claims = ours
    .flatMap((gateway) =>
      gateway.spec.listeners.map((spec) => ({ gateway, spec, ...claimTime(gateway, listenerClaim(spec)) })),
    )
    .sort((one, other) => one.atMs - other.atMs)
  const listeners = new Map<Listener, PlannedListener>()
  const holders = new Map<string, Gateway>()
  const rivals = new Map<Gateway, Gateway>()
  const wouldShare = (gateway: Gateway) => !refusals.get(gateway) && !gateway.spec.addresses?.length
  for (const { gateway, spec } of claims) {
    const listener = planListener(gateway, spec, sources, refusals.get(gateway) ? new Map() : tlsByPort)
    listeners.set(spec, listener)
    if (refusals.get(gateway)) listener.isServed = false
    // A listener keeps its place while its certificate is missing.
    if (listener.refusal || !wouldShare(gateway) || rivals.has(gateway)) continue
    const place = `${spec.port} ${listener.host}`
    const holder = holders.get(place)
    if (holder && !rivals.has(holder)) rivals.set(gateway, holder)
    else holders.set(place, gateway)
  }
  return ours.map((gateway) => {
    tellIgnored(gateway, sources)
    return {
      gateway,
      refusal: refusals.get(gateway),
      listeners: gateway.spec.listeners.map((spec) => listeners.get(spec)!),
      isShared: wouldShare(gateway) && !rivals.has(gateway),
      rival: rivals.get(gateway),
      service: serviceOf(gateway),
    }
  })
}

function refusalOf({ spec }: Gateway, { objects }: Sources): ValidationError | undefined {
  const { addresses = [], infrastructure, gatewayClassName } = spec
  if (infrastructure?.parametersRef || objects.get(gatewayclasses, gatewayClassName)?.spec.parametersRef) {
    return new ValidationError(
      'the proxy takes no parameters: remove parametersRef from the Gateway and its class',
      'InvalidParameters',
    )
  }
  const families = clusterFamilies(objects)
  const areUsable = addresses.every(
    ({ type = 'IPAddress', value }) => type === 'IPAddress' && (!value || addressesIn(families, [value]).length > 0),
  )
  if (areUsable && addresses.length <= 1) return undefined
  return new ValidationError(
    `a Gateway can request only one address, which must be an ${families.join(' or ')} address from an IPAddressPool`,
    'UnsupportedAddress',
  )
}

function overBudget(gateway: Gateway, { budget }: Sources): ValidationError | undefined {
  const { listeners } = gateway.spec
  const tlsHosts = listeners.reduce((sum, { tls }) => sum + (tls?.certificateRefs?.length ?? 0), 0)
  return attempt((): undefined => void budget.charge(gateway, { listeners: listeners.length, tlsHosts }))
}

function tellIgnored(gateway: Gateway, sources: Sources): void {
  const { infrastructure, allowedListeners, tls, listeners } = gateway.spec
  const fields = Object.entries({
    'infrastructure.labels': infrastructure?.labels,
    'infrastructure.annotations': infrastructure?.annotations,
    allowedListeners: (allowedListeners?.namespaces?.from ?? 'None') !== 'None',
    'tls.backend': tls?.backend,
    'listeners.tls.options': listeners.some((listener) => listener.tls?.options),
  }).flatMap(([name, value]) => (value ? name : []))
  if (fields.length > 0)
    sources.tell(gateway, { reason: 'IgnoredFields', message: `these fields are ignored: ${fields.join(', ')}` })
}

function planListener(
  gateway: Gateway,
  spec: Listener,
  sources: Sources,
  tlsByPort: Map<number, boolean>,
): PlannedListener {
  const possible = kindsByProtocol.get(spec.protocol) ?? []
  const asked = spec.allowedRoutes?.kinds?.map(({ group = gatewayGroup, kind }) =>
    group === gatewayGroup ? kind : `${kind}.${group}`,
  )
  const kinds = asked?.length ? possible.filter((kind) => asked.includes(kind)) : possible
  const unknown = asked?.find((kind) => !possible.includes(kind))
  const refusal = attempt(() => checkListener(gateway, spec, sources, tlsByPort))
  const certificates = attempt(() => (refusal ? [] : certificatesOf(gateway, spec, sources)))
  const planned = { spec, host: spec.hostname ?? anyHost, kinds, refusal, attached: new Map() }
  if (certificates instanceof ValidationError)
    return { ...planned, unresolved: certificates, certificates: [], isServed: false }
  const unresolved = unknown
    ? new ValidationError(`a listener for ${spec.protocol} does not accept ${unknown}`, 'InvalidRouteKinds')
    : undefined
  return { ...planned, unresolved, certificates, isServed: !refusal }
}

function checkListener(
  gateway: Gateway,
  spec: Listener,
  { facts }: Sources,
  tlsByPort: Map<number, boolean>,
): undefined {
  const { protocol, port, hostname } = spec
  if (!kindsByProtocol.has(protocol)) {
    throw new ValidationError(
      `the protocol ${quoted(protocol)} is not supported: use HTTP, HTTPS or TLS, or a Service of type LoadBalancer`,
      'UnsupportedProtocol',
    )
  }
  if (hostname !== undefined) checkedHost(hostname)
  if (protocol === 'HTTP' && spec.tls) throw new ValidationError('a listener for HTTP cannot have "tls": use HTTPS')
  if (protocol === 'HTTPS' && spec.tls?.mode === 'Passthrough')
    throw new ValidationError('for TLS passthrough, use the protocol TLS')
  if (protocol === 'HTTPS' && gateway.spec.tls?.frontend) {
    throw new ValidationError(
      'client certificate validation is not supported: remove tls.frontend, or pass TLS through to the pods',
    )
  }
  // The proxy must not take the port of a system daemon, such as sshd, while that daemon restarts.
  const isSystems = checkedNumber(port, 1, 65_535) < 1024 && !Object.values(ingressPorts).includes(port)
  if (isSystems || facts.reservedPorts.includes(port) || (port >= nodePorts.from && port <= nodePorts.to)) {
    throw new ValidationError(
      `port ${port} is reserved for the nodes: use 80, 443, or a free port from 1024 to 29999`,
      'PortUnavailable',
    )
  }
  if (entryOf(tlsByPort, port, () => usesTls(spec)) !== usesTls(spec)) {
    throw new ValidationError(
      `port ${port} of the nodes is for ${usesTls(spec) ? 'plain HTTP' : 'TLS'}: use another port`,
      'ProtocolConflict',
    )
  }
  const twin = gateway.spec.listeners.find(
    (other) =>
      other !== spec && other.port === port && other.hostname === hostname && kindsByProtocol.has(other.protocol),
  )
  if (twin)
    throw new ValidationError(`the listener ${twin.name} has the same port and host: change one`, 'HostnameConflict')
}

function certificatesOf(gateway: Gateway, spec: Listener, sources: Sources): Certificate[] {
  if (!usesTls(spec) || spec.tls?.mode === 'Passthrough') return []
  const references = spec.tls?.certificateRefs ?? []
  if (references.length === 0)
    throw new ValidationError('there is no certificate: name a Secret in tls.certificateRefs', 'InvalidCertificateRef')
  return references.map((reference) =>
    sources.certificate(grantedKey(sources.objects, gateway, reference, 'Secret'), gateway),
  )
}
