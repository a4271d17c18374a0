import type { Authorizer } from '../auth/authorizer.ts'
import { forbidden } from '../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../resource/admission.ts'
import type { Namespace, Service } from '../schema/generated/types/core-v1.ts'
import type { NetworkPolicy } from '../schema/generated/types/networking-v1.ts'
import { policySizeError } from '../schema/service/policy-size.ts'
import { claimsAnnotation, stampedClaims } from '../schema/service/port-claims.ts'
import { grantsOf } from '../schema/service/port-grants.ts'
import { serviceSizeError } from '../schema/service/service-size.ts'

/**
 * Records when a Service claims outside ports and addresses, and refuses unreadable grants, and Services and
 * NetworkPolicies that would expand to too many rules on every node.
 * It runs after the mutating webhooks, so that it sees the Service as it will be stored.
 */
export function portClaims(authorizer: Authorizer): AdmissionPlugin {
  /** An administrator is whoever could grant ports to any namespace. */
  const isAdministrator = ({ context: { user } }: AdmissionRequest) => {
    const namespaces = { group: '', version: 'v1', resource: 'namespaces', subresource: '', namespace: '', name: '' }
    return authorizer.authorize({ user, verb: 'patch', isResource: true, path: '', ...namespaces }).allowed
  }
  return {
    name: 'PortClaims',
    mutate(request) {
      const { definition, object, name, view } = request
      // A write to the status can change annotations too.
      if (!object || definition.group !== '' || definition.resource !== 'services') return
      const [service, current] = [object as Service, request.current as Service | undefined]
      const fault = serviceSizeError(service, current)
      if (fault) throw forbidden(definition, name, fault)
      const isByAdministrator = () => isAdministrator(request)
      const stamps = stampedClaims(service, current, { nowMs: view.nowMs, isByAdministrator })
      const { [claimsAnnotation]: given, ...others } = object.metadata.annotations ?? {}
      if (stamps === given) return
      if (stamps !== undefined) object.metadata.annotations = { ...others, [claimsAnnotation]: stamps }
      else if (Object.keys(others).length > 0) object.metadata.annotations = others
      else delete object.metadata.annotations
    },
    validate(request) {
      if (request.object && isOf(request, 'networkpolicies', 'networking.k8s.io')) {
        const fault = policySizeError(request.object as NetworkPolicy, request.current as NetworkPolicy | undefined)
        if (fault) throw forbidden(request.definition, request.name, fault)
      }
      if (!request.object || !isOf(request, 'namespaces')) return
      const known = new Set(grantsOf(request.current as Namespace | undefined).faults)
      const fault = grantsOf(request.object as Namespace).faults.find((one) => !known.has(one))
      if (fault) throw forbidden(request.definition, request.name, `the annotation ${fault}`)
    },
  }
}

const isOf = ({ definition, subresource }: AdmissionRequest, resource: string, group = ''): boolean =>
  definition.group === group && definition.resource === resource && subresource === ''
