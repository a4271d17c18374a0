/** Services. Upstream: ValidateService. */
import type { Service, ServicePort, ServiceSpec } from '../../generated/types/core-v1.ts'
import { validatePort } from '../pod/probe.ts'
import { ipRange, validateLoadBalancerIngress } from '../rule/address.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain, portNumber, qualifiedName } from '../rule/format.ts'
import { validateLabels } from '../rule/metadata.ts'
import { validateAddressChange, validateExternalIps, validateServiceAddresses } from './service-address.ts'

const types = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort']
const protocols = ['SCTP', 'TCP', 'UDP']
const policies = ['Cluster', 'Local']
const maxAffinitySeconds = 86_400

const distributions = ['PreferClose', 'PreferSameNode', 'PreferSameZone']
const onlyBalanced = "may only be used when `type` is 'LoadBalancer'"

export function validateService(service: Service, errors: FieldErrors): void {
  const { spec } = service
  if (!spec) return
  validateTopologyMode(service, errors)
  errors.oneOf('spec.type', spec.type, types)
  const isHeadless = spec.type === 'ClusterIP' && spec.clusterIP === 'None'
  if (!spec.ports?.length && !isHeadless && spec.type !== 'ExternalName') errors.required('spec.ports')
  if (spec.type === 'ExternalName') validateExternalName(spec, errors)
  validateLabels(spec.selector, 'spec.selector', errors)
  validateAffinity(spec, errors)
  validateServiceAddresses(spec, errors)
  validateExternalIps(spec, errors)
  validateTraffic(spec, errors)
  validateBalancing(service, errors)
  validateServicePorts(spec, errors)
}

/** Without what the API itself adds to a service of an older build. */
export const serviceRoute = ({ spec = {} }: Service) => {
  const { type, selector, ports, externalIPs, externalName } = spec
  return [type, selector, ports, externalIPs, externalName]
}

const topologyMode = 'service.kubernetes.io/topology-mode'
const topologyHints = 'service.kubernetes.io/topology-aware-hints'

/** Two names of one wish. */
function validateTopologyMode({ metadata }: Service, errors: FieldErrors): void {
  const { [topologyMode]: mode, [topologyHints]: hints } = metadata?.annotations ?? {}
  if (mode === undefined || hints === undefined || mode === hints) return
  const detail = `must match annotations[${topologyHints}] when both are specified`
  errors.invalid(`metadata.annotations[${topologyMode}]`, mode, detail)
}

function validateExternalName(spec: ServiceSpec, errors: FieldErrors): void {
  const detail = 'may not be set for ExternalName services'
  if (spec.clusterIPs?.length) errors.forbidden('spec.clusterIPs', detail)
  if (spec.ipFamilies?.length) errors.forbidden('spec.ipFamilies', detail)
  if (spec.ipFamilyPolicy) errors.forbidden('spec.ipFamilyPolicy', detail)
  const name = (spec.externalName ?? '').replace(/\.$/, '')
  if (name === '') errors.required('spec.externalName')
  else errors.invalidAll('spec.externalName', name, dnsSubdomain(name))
}

function validateAffinity({ sessionAffinity, sessionAffinityConfig }: ServiceSpec, errors: FieldErrors): void {
  errors.oneOf('spec.sessionAffinity', sessionAffinity, ['ClientIP', 'None'])
  const seconds = sessionAffinityConfig?.clientIP?.timeoutSeconds
  if (sessionAffinity === 'None' && sessionAffinityConfig) {
    errors.forbidden('spec.sessionAffinityConfig', 'must not be set when session affinity is None')
  }
  if (sessionAffinity === 'ClientIP' && seconds !== undefined && (seconds <= 0 || seconds > maxAffinitySeconds)) {
    const detail = `must be greater than 0 and less than ${maxAffinitySeconds}`
    errors.invalid('spec.sessionAffinityConfig.clientIP.timeoutSeconds', seconds, detail)
  }
}

function validateTraffic(spec: ServiceSpec, errors: FieldErrors): void {
  const { externalTrafficPolicy, internalTrafficPolicy, type, externalIPs, healthCheckNodePort: port } = spec
  const isExternal =
    type === 'NodePort' || type === 'LoadBalancer' || (type === 'ClusterIP' && Boolean(externalIPs?.length))
  if (externalTrafficPolicy && isExternal) {
    errors.oneOf('spec.externalTrafficPolicy', externalTrafficPolicy, policies)
  } else if (externalTrafficPolicy) {
    const detail = 'may only be set for externally-accessible services'
    errors.invalid('spec.externalTrafficPolicy', externalTrafficPolicy, detail)
  }
  if (isHealthChecked(spec)) {
    if (!port) errors.required('spec.healthCheckNodePort')
    else errors.invalidAll('spec.healthCheckNodePort', port, portNumber(port))
  } else if (port) {
    const detail = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'"
    errors.invalid('spec.healthCheckNodePort', port, detail)
  }
  if (internalTrafficPolicy !== undefined) {
    errors.oneOf('spec.internalTrafficPolicy', internalTrafficPolicy, policies)
  }
  const distribution = spec.trafficDistribution
  if (distribution !== undefined && !distributions.includes(distribution)) {
    errors.notSupported('spec.trafficDistribution', distribution, distributions)
  }
}

function isHealthChecked({ type, externalTrafficPolicy }: ServiceSpec): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
}

const rangesAnnotation = 'service.beta.kubernetes.io/load-balancer-source-ranges'

function validateBalancing({ metadata, spec = {} }: Service, errors: FieldErrors): void {
  const isBalanced = spec.type === 'LoadBalancer'
  const ranges = spec.loadBalancerSourceRanges ?? []
  const annotated = metadata?.annotations?.[rangesAnnotation]
  if (ranges.length > 0) {
    const path = 'spec.LoadBalancerSourceRanges'
    if (!isBalanced) errors.forbidden(path, onlyBalanced)
    for (const [i, range] of ranges.entries()) errors.invalidAll(`${path}[${i}]`, range.trim(), ipRange(range.trim()))
  } else if (annotated !== undefined) {
    const path = `metadata.annotations[${rangesAnnotation}]`
    if (!isBalanced) errors.forbidden(path, onlyBalanced)
    for (const range of annotated.trim() === '' ? [] : annotated.split(',')) {
      errors.invalidAll(path, range.trim(), ipRange(range.trim()))
    }
  }
  const { loadBalancerClass } = spec
  if (!isBalanced) {
    for (const name of ['allocateLoadBalancerNodePorts', 'loadBalancerClass'] as const) {
      if (spec[name] !== undefined) errors.forbidden(`spec.${name}`, onlyBalanced)
    }
  } else if (loadBalancerClass !== undefined) {
    errors.invalidAll('spec.loadBalancerClass', loadBalancerClass, qualifiedName(loadBalancerClass))
  }
}

function validateServicePorts(spec: ServiceSpec, errors: FieldErrors): void {
  const ports = spec.ports ?? []
  const seen = new Set<string>()
  const isNew = (key: string) => seen.size < seen.add(key).size
  for (const [i, port] of ports.entries()) {
    const at = `spec.ports[${i}]`
    const { name, protocol, nodePort } = port
    validateServicePort(port, at, ports.length > 1, errors)
    if (name && !isNew(`name ${name}`)) errors.duplicate(`${at}.name`, name)
    if (nodePort && spec.type === 'ClusterIP') {
      errors.forbidden(`${at}.nodePort`, "may not be used when `type` is 'ClusterIP'")
    }
    if (nodePort && !isNew(`node ${protocol}/${nodePort}`)) errors.duplicate(`${at}.nodePort`, nodePort)
    if (!isNew(`${protocol}/${port.port}`)) errors.duplicate(at, { protocol, port: port.port })
  }
}

function validateServicePort(port: ServicePort, at: string, needsName: boolean, errors: FieldErrors): void {
  if (needsName && !port.name) errors.required(`${at}.name`)
  else if (port.name) errors.invalidAll(`${at}.name`, port.name, dnsLabel(port.name))
  errors.invalidAll(`${at}.port`, port.port, portNumber(port.port))
  errors.oneOf(`${at}.protocol`, port.protocol, protocols)
  if (port.targetPort !== undefined) validatePort(port.targetPort, `${at}.targetPort`, errors)
  if (port.appProtocol !== undefined) {
    errors.invalidAll(`${at}.appProtocol`, port.appProtocol, qualifiedName(port.appProtocol))
  }
}

export function validateServiceUpdate({ spec }: Service, { spec: before }: Service, errors: FieldErrors): void {
  if (!spec || !before) return
  validateAddressChange(spec, before, errors)
  if (spec.type !== 'LoadBalancer' || before.type !== 'LoadBalancer') return
  if (spec.loadBalancerClass !== before.loadBalancerClass) {
    errors.invalid('spec.loadBalancerClass', spec.loadBalancerClass ?? null, 'may not change once set')
  }
  const [port, old] = [spec.healthCheckNodePort, before.healthCheckNodePort]
  // An older build chose none.
  if (isHealthChecked(spec) && isHealthChecked(before) && old && port !== old) {
    errors.forbidden('spec.healthCheckNodePort', 'field is immutable')
  }
}

/** Where those who balance the traffic say that a service is reached. Upstream: ValidateLoadBalancerStatus. */
export function validateServiceStatus({ spec, status }: Service, errors: FieldErrors): void {
  const path = 'status.loadBalancer.ingress'
  const ingress = status?.loadBalancer?.ingress ?? []
  if (spec?.type !== 'LoadBalancer' && ingress.length > 0) {
    errors.forbidden(path, "may only be used when `spec.type` is 'LoadBalancer'")
    return
  }
  for (const [i, { ip, hostname, ipMode }] of ingress.entries()) {
    const at = `${path}[${i}]`
    validateLoadBalancerIngress(ip, hostname, at, errors)
    if (ip && ipMode === undefined) errors.required(`${at}.ipMode`, 'must be specified when `ip` is set')
    else if (!ip && ipMode !== undefined) errors.forbidden(`${at}.ipMode`, 'may not be specified when `ip` is not set')
    else errors.supported(`${at}.ipMode`, ipMode, ['Proxy', 'VIP'])
  }
}
