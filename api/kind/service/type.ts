/**
 * What of a service depends on its type. Clients change the type alone, and send the rest as they read it; or they leave
 * out what the server chose. Upstream: pkg/registry/core/service, dropTypeDependentFields and patchAllocatedValues.
 */
import { isEqualJson } from '../../object/json-value.ts'
import type { Service, ServiceSpec } from '../../schema/generated/types/core-v1.ts'

export const takesClusterIp = ({ type }: ServiceSpec) => type !== 'ExternalName'

/** For whom node ports are chosen; a load balancer that does without keeps those that were asked for. */
export function choosesNodePorts({ type, allocateLoadBalancerNodePorts }: ServiceSpec): boolean {
  return type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts !== false)
}

export const mayHaveNodePorts = ({ type }: ServiceSpec) => type === 'NodePort' || type === 'LoadBalancer'

/** Asked by load balancers, which send only to nodes that have a pod of the service. */
export function takesHealthPort({ type, externalTrafficPolicy }: ServiceSpec): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
}

function isExternal({ type, externalIPs }: ServiceSpec): boolean {
  return type === 'LoadBalancer' || type === 'NodePort' || (type === 'ClusterIP' && Boolean(externalIPs?.length))
}

/** Of a service that is to replace `before`. Changes both `spec` and `status` of it. */
export function dropFieldsOfOldType(service: Service, { spec: before }: Service): void {
  const { spec } = service
  if (!spec || !before) return
  carryOver(spec, before)
  alignAddresses(spec, before)
  dropOfOldType(spec, before)
  if (spec.type !== 'LoadBalancer') service.status = { ...service.status, loadBalancer: {} }
}

/** Clients that leave out what the server chose keep it. */
function carryOver(spec: ServiceSpec, before: ServiceSpec): void {
  if (takesClusterIp(spec) && takesClusterIp(before)) {
    spec.clusterIP ||= before.clusterIP
    if (!spec.clusterIPs?.length && before.clusterIPs?.length) spec.clusterIPs = before.clusterIPs
  }
  if (choosesNodePorts(spec) && choosesNodePorts(before)) {
    const known = new Map((before.ports ?? []).map(({ name = '', nodePort }) => [name, nodePort]))
    const used = nodePortsOf(spec)
    for (const port of spec.ports ?? []) {
      const previous = known.get(port.name ?? '')
      if (!port.nodePort && previous && !used.has(previous)) port.nodePort = previous
    }
  }
  if (takesHealthPort(spec) && takesHealthPort(before)) spec.healthCheckNodePort ||= before.healthCheckNodePort
}

/** Two names of one address: who changed or cleared only the first meant both. */
function alignAddresses(spec: ServiceSpec, before: ServiceSpec): void {
  if (spec.clusterIP === before.clusterIP || !isEqualJson(spec.clusterIPs ?? [], before.clusterIPs ?? [])) return
  if (spec.clusterIP) spec.clusterIPs = [spec.clusterIP]
  else delete spec.clusterIPs
}

export function nodePortsOf({ ports = [] }: ServiceSpec): Set<number> {
  return new Set(ports.flatMap(({ nodePort }) => (nodePort ? [nodePort] : [])))
}

/** Only what is as it was: a field that was changed along with the type is wrong, and refused as such. */
function dropOfOldType(spec: ServiceSpec, before: ServiceSpec): void {
  const drop = (isMeant: (spec: ServiceSpec) => boolean, ...names: (keyof ServiceSpec)[]) => {
    if (!isMeant(before) || isMeant(spec)) return
    for (const name of names) if (isEqualJson(spec[name] ?? null, before[name] ?? null)) delete spec[name]
  }
  const isBalanced = ({ type }: ServiceSpec) => type === 'LoadBalancer'
  drop(takesClusterIp, 'clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy')
  drop(takesHealthPort, 'healthCheckNodePort')
  drop(isBalanced, 'allocateLoadBalancerNodePorts', 'loadBalancerClass')
  drop(isExternal, 'externalTrafficPolicy')
  if (!mayHaveNodePorts(before) || mayHaveNodePorts(spec)) return
  const old = nodePortsOf(before)
  if ([...nodePortsOf(spec)].every((port) => old.has(port))) for (const port of spec.ports ?? []) delete port.nodePort
}
