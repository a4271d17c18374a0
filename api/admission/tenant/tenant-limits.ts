import type { Authorizer } from '../../auth/authorizer.ts'
import { isEqualJson } from '../../object/json-value.ts'
import type { KubernetesObject } from '../../object/object.ts'
import { forbidden, qualifiedResource } from '../../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../resource/admission.ts'
import { namespaces } from '../../schema/generated/resources.ts'
import type { Namespace, Service } from '../../schema/generated/types/core-v1.ts'
import { serverDeviceLabel } from '../../schema/server-devices.ts'
import { allowedAddressesAnnotation } from '../../schema/service/port-grants.ts'
import { isNewToJudge } from '../pod-security/pod-security.ts'
import { addedExternalIps, addedStatusIps, ungrantedAddresses } from './address-grants.ts'
import { enforceLabel, missingGrants, podOf } from './pod-grants.ts'
import { opaqueOwnersOf, Tenants } from './tenants.ts'

/** Keeps tenants from the servers, from other namespaces' traffic, and from the priority that would evict any pod. */
export function tenantLimits(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'TenantLimits',
    validate(request) {
      const { definition, object, context, view, name } = request
      // Built-in controllers only copy templates, which were checked when they were written.
      if (!object || (context.isTrusted && opaqueOwnersOf(object).length === 0)) return
      const resource = qualifiedResource(definition)
      const check = resource === 'services' ? serviceRefusal : resource === 'namespaces' ? grantRefusal : podRefusal
      const refusal = check(request, new Tenants(authorizer, view))
      if (refusal !== undefined) throw forbidden(definition, name, refusal)
    },
  }
}

function podRefusal(request: AdmissionRequest, tenants: Tenants): string | undefined {
  const { definition, object, current, namespace, view, context } = request
  const resource = qualifiedResource(definition)
  const pod = podOf(resource, object)
  if (!pod || (resource === 'pods' && !isNewToJudge(request))) return undefined
  const missing = missingGrants(view, namespace, pod, context.user.name)
  if (missing.length === 0) return undefined
  // A workload that exists can still be scaled, restarted and applied again.
  const before = podOf(resource, current)
  const isUnchanged =
    before &&
    isEqualJson(pod.spec, before.spec) &&
    Bun.deepEquals(missing, missingGrants(view, namespace, before, context.user.name))
  if (isUnchanged || !(tenants.sends(request, resource) || tenants.owns(request))) return undefined
  const { use, field, key, value } = missing[0]!
  const command = `kubectl ${field === 'labels' ? 'label' : 'annotate'} --overwrite namespace ${namespace} ${key}=${value}`
  return `${use}. Only a cluster administrator can allow that, with: ${command}`
}

function serviceRefusal(request: AdmissionRequest, tenants: Tenants): string | undefined {
  const { object, current, namespace, view, subresource } = request
  const isStatus = subresource === 'status'
  const added = (isStatus ? addedStatusIps : addedExternalIps)(object as Service, current as Service | undefined)
  const [address] = ungrantedAddresses(view.get(namespaces, '', namespace)?.object as Namespace | undefined, added)
  if (address === undefined) return undefined
  const isByTenant = isStatus
    ? tenants.sends(request, 'services/status')
    : tenants.sends(request, 'services') || tenants.owns(request)
  const remedy = `ask a cluster administrator to add it to the namespace's annotation ${allowedAddressesAnnotation}`
  return isByTenant ? `the namespace ${namespace} may not receive the traffic to ${address}: ${remedy}` : undefined
}

/** The annotations that allow ports, addresses, host names, priorities, and the proxy's destinations and budget. */
const grantAnnotation = /^skein\.local\/(allowed|ingress)-/

function grantsOn(namespace: KubernetesObject | undefined): Record<string, string | undefined> {
  const { labels = {}, annotations = {} } = namespace?.metadata ?? {}
  return {
    ...Object.fromEntries(Object.entries(annotations).filter(([key]) => grantAnnotation.test(key))),
    [enforceLabel]: labels[enforceLabel] === 'privileged' ? 'privileged' : undefined,
    [serverDeviceLabel]: labels[serverDeviceLabel],
  }
}

/** A RoleBinding, such as one for `cluster-admin`, can let a tenant change its own Namespace. */
function grantRefusal(request: AdmissionRequest, tenants: Tenants): string | undefined {
  const [now, before] = [grantsOn(request.object), grantsOn(request.current)]
  const changed = Object.keys({ ...now, ...before }).find((key) => now[key] !== before[key])
  if (changed === undefined || !tenants.sends(request, 'namespaces')) return undefined
  return `changing ${changed} needs the permission to patch all namespaces: ask a cluster administrator`
}
