import { type Authorizer, notAllowed } from '../../auth/authorizer.ts'
import type { Attributes } from '../../object/access-attributes.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../resource/admission.ts'
import { checkDevicePermissions } from './device-permissions.ts'
import { checkEscalation, type EscalationAuthorizer } from './rbac-escalation.ts'
import { checkPodRequest, checkSigner, checkSubject } from './signer-permissions.ts'

/**
 * Checks the permissions that a request needs in addition to those for its path. This process's own writes are trusted.
 */
export function permissions(authorizer: EscalationAuthorizer): AdmissionPlugin {
  return {
    name: 'Rights',
    validate(request) {
      const { definition, object, context, operation } = request
      if (operation === 'DELETE' || !object || context.isTrusted) return
      if (request.isNamed) checkCreate(authorizer, request)
      if (definition.group === 'certificates.k8s.io') {
        checkSigner(authorizer, request)
        checkSubject(request)
        checkPodRequest(request)
      }
      if (definition.group === 'resource.k8s.io') checkDevicePermissions(authorizer, request)
      checkEscalation(authorizer, request, object)
    },
  }
}

/** An apply or a PUT that creates is a create. Upstream: withAuthorization in k8s.io/apiserver/pkg/endpoints/handlers. */
function checkCreate(authorizer: Authorizer, { context, definition, subresource, namespace, name }: AdmissionRequest) {
  const { group, version, resource } = definition
  const of = { user: context.user, verb: 'create', isResource: true, path: '' }
  const attributes: Attributes = { ...of, group, version, resource, subresource, namespace, name }
  const { allowed, reason } = authorizer.authorize(attributes)
  if (!allowed) throw notAllowed(attributes, reason)
}
