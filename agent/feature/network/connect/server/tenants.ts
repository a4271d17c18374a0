/** What admission's limits for tenants leave open. Pure. */
import { allowedHostsAnnotation, hostsInUse } from '../../../../../api/admission/permissions/host-grants.ts'
import { violationsOf } from '../../../../../api/admission/pod-security/checks.ts'
import { podSecurityConfiguration } from '../../../../../api/admission/pod-security/configuration.ts'
import { policyOf } from '../../../../../api/admission/pod-security/policy.ts'
import { ungrantedAddresses } from '../../../../../api/admission/tenant/address-grants.ts'
import type { ClusterView } from '../../../../../api/resource/definition.ts'
import { namespaces, services } from '../../../../../api/schema/generated/resources.ts'
import type { Namespace, Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import { serverDeviceRefusal, serverDevicesOf } from '../../../../../api/schema/server-devices.ts'
import { ClaimStamps } from '../../../../../api/schema/service/port-claims.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { bindingsIn, firstWorkload, type Grant, permits, rootNote, runsPods, workloads } from './grant-notes.ts'
import { podSecurityBlocksPods, tenantExternalIp, tenantIsRoot } from './risks.ts'

const namespaceOf = (view: ClusterView, name: string): Namespace | undefined =>
  view.get(namespaces, '', name)?.object as Namespace | undefined

/** The host names to grant to a namespace that has no grants yet, so that the new user can delete and create its routes. */
export function firstHostGrants(view: ClusterView, grant: Grant): string | undefined {
  const { namespace } = grant
  if (namespace === undefined) return undefined
  const takesHosts = runsPods(view, grant) || permits(view, grant, 'create', 'ingresses', 'networking.k8s.io')
  const hasGrants = namespaceOf(view, namespace)?.metadata?.annotations?.[allowedHostsAnnotation] !== undefined
  return takesHosts && !hasGrants ? hostsInUse(view, namespace).join(',') : undefined
}

/** Services from before the namespace had tenants, or from an earlier release. */
function externalIpRisks(view: ClusterView, namespace: string): Warning[] {
  return (view.list(services, namespace) as Service[]).flatMap((service) => {
    const ungranted = ungrantedAddresses(namespaceOf(view, namespace), service.spec?.externalIPs ?? [])
    const address = ungranted.find((one) => new ClaimStamps(service).of(one).author !== 'administrator')
    return address === undefined ? [] : tenantExternalIp(`${namespace}/${service.metadata!.name}`, address)
  })
}

function blockedWorkloadRisks(view: ClusterView): Warning[] {
  const { defaults, exemptions } = podSecurityConfiguration.in(view)
  return view.list(namespaces).flatMap(({ metadata: { name = '', labels } }) => {
    const { enforce } = policyOf(labels, defaults)
    if (enforce.level === 'privileged' || exemptions.namespaces.includes(name)) return []
    const refusesDevices = serverDeviceRefusal(name, labels, false) !== undefined
    const workload = firstWorkload(view, name, workloads, (pod) => [
      ...violationsOf(pod, enforce).map(({ reason }) => reason),
      ...(refusesDevices ? serverDevicesOf(pod.spec) : []),
    ])
    return workload ? podSecurityBlocksPods(name, enforce.level, workload) : []
  })
}

/** Covers the roles that people have got in any way, and workloads that a stricter Pod Security level has overtaken. */
export function tenantRisks(view: ClusterView): Warning[] {
  const roots = new Map<string, Warning>()
  const withTenants = new Set<string>()
  for (const { metadata, roleRef, subjects } of bindingsIn(view)) {
    const person = subjects?.find(({ kind, name }) => kind !== 'ServiceAccount' && !name.startsWith('system:'))
    if (!person) continue
    const grant = { user: person.name, role: roleRef.name, namespace: metadata?.namespace }
    const [root, subject] = [rootNote(view, grant), grant.namespace ?? metadata!.name!]
    if (root) roots.set(subject, tenantIsRoot(subject, root))
    if (grant.namespace && permits(view, grant, 'create', 'services')) withTenants.add(grant.namespace)
  }
  const ofServices = [...withTenants].flatMap((namespace) => externalIpRisks(view, namespace))
  return [...roots.values(), ...ofServices, ...blockedWorkloadRisks(view)]
}
