/**
 * What of a service depends on its type. Clients change the type alone, and send the rest as they read it; or they leave
 * out what the server chose. Upstream: pkg/registry/core/service, dropTypeDependentFields and patchAllocatedValues.
 */
import { isEqualJson } from '../../object/json-value.ts'
import { isExternallyAccessible } from '../../schema/default/core.ts'
import type { Service, ServiceSpec } from '../../schema/generated/types/core-v1.ts'

export const needsClusterIp = ({ type }: ServiceSpec) => type !== 'ExternalName'

/** Whether node ports are allocated. A LoadBalancer that opts out keeps the ports that it names explicitly. */
export function allocatesNodePorts({ type, allocateLoadBalancerNodePorts }: ServiceSpec): boolean {
  return type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts !== false)
}

export const mayHaveNodePorts = ({ type }: ServiceSpec) => type === 'NodePort' || type === 'LoadBalancer'

/** Asked by load balancers, which send only to nodes that have a pod of the service. */
export function needsHealthCheckNodePort({ type, externalTrafficPolicy }: ServiceSpec): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
}

/**
 * On an update, keeps allocated values that the client omitted and drops fields that only the old type uses. Changes
 * `spec` and `status` in place.
 */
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
  if (needsClusterIp(spec) && needsClusterIp(before)) {
    spec.clusterIP ||= before.clusterIP
    if (!spec.clusterIPs?.length && before.clusterIPs?.length) spec.clusterIPs = before.clusterIPs
  }
  if (allocatesNodePorts(spec) && allocatesNodePorts(before)) {
    const known = new Map((before.ports ?? []).map(({ name = '', nodePort }) => [name, nodePort]))
    const used = nodePortsOf(spec)
    for (const port of spec.ports ?? []) {
      const previous = known.get(port.name ?? '')
      if (!port.nodePort && previous && !used.has(previous)) port.nodePort = previous
    }
  }
  if (needsHealthCheckNodePort(spec) && needsHealthCheckNodePort(before))
    spec.healthCheckNodePort ||= before.healthCheckNodePort
}

/** `clusterIP` and `clusterIPs` name the same address, so a client that changed only `clusterIP` meant both. */
function alignAddresses(spec: ServiceSpec, before: ServiceSpec): void {
  if (spec.clusterIP === before.clusterIP || !isEqualJson(spec.clusterIPs ?? [], before.clusterIPs ?? [])) return
  if (spec.clusterIP) spec.clusterIPs = [spec.clusterIP]
  else delete spec.clusterIPs
}

export function nodePortsOf({ ports = [] }: ServiceSpec): Set<number> {
  return new Set(ports.flatMap(({ nodePort }) => (nodePort ? [nodePort] : [])))
}

/** Drops only unchanged fields. A field that was changed together with the type is left for validation to reject. */
function dropOfOldType(spec: ServiceSpec, before: ServiceSpec): void {
  const drop = (isMeant: (spec: ServiceSpec) => boolean, ...names: (keyof ServiceSpec)[]) => {
    if (!isMeant(before) || isMeant(spec)) return
    for (const name of names) if (isEqualJson(spec[name] ?? null, before[name] ?? null)) delete spec[name]
  }
  const isBalanced = ({ type }: ServiceSpec) => type === 'LoadBalancer'
  drop(needsClusterIp, 'clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy')
  drop(needsHealthCheckNodePort, 'healthCheckNodePort')
  drop(isBalanced, 'allocateLoadBalancerNodePorts', 'loadBalancerClass')
  drop(isExternallyAccessible, 'externalTrafficPolicy')
  if (!mayHaveNodePorts(before) || mayHaveNodePorts(spec)) return
  const old = nodePortsOf(before)
  if ([...nodePortsOf(spec)].every((port) => old.has(port))) for (const port of spec.ports ?? []) delete port.nodePort
}
