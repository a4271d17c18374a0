/**
 * A user who passes objects to a policy as parameters must be allowed to read them, because the policy's messages could
 * reveal their contents. Upstream: authz.go of pkg/registry/admissionregistration.
 */
import { isEqualJson } from '../../object/json-value.ts'
import { invalid } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { Registry } from '../../resource/registry.ts'
import type { CelAuthorizer } from '../../schema/cel/library/authorizer.ts'
import { mutatingadmissionpolicies, validatingadmissionpolicies } from '../../schema/generated/resources.ts'
import type { ParamKind, ParamRef } from '../../schema/generated/types/admissionregistration-v1.ts'
import { parseApiVersion } from '../../schema/resource.ts'
import { FieldErrors } from '../../schema/validation/rule/field-error.ts'
import { definitionOf } from './params.ts'

interface Spec {
  paramKind?: ParamKind
  policyName?: string
  paramRef?: ParamRef
}

const specOf = (object: unknown) => (object as { spec?: Spec } | undefined)?.spec ?? {}

/** Throws ApiError. */
export function checkParamPermissions(request: AdmissionRequest, registry: Registry, judge: CelAuthorizer): void {
  const { definition, object, current, context, name } = request
  const [spec, before] = [specOf(object), specOf(current)]
  const may = (verb: string, kind: ParamKind | undefined, what: { namespace: string; name: string }) => {
    // If the kind is not served yet, require permission for every resource of its group.
    const found = kind && (definitionOf(kind, registry) ?? { ...parseApiVersion(kind.apiVersion ?? ''), resource: '*' })
    const { group, version, resource } = found ?? { group: '*', version: '*', resource: '*' }
    const asked = { user: context.user, verb, isResource: true, group, version, resource, subresource: '', path: '' }
    return judge.authorize({ ...asked, ...what }).allowed
  }
  const errors = new FieldErrors()
  const user = `user ${context.user.name}`
  const { paramKind, paramRef, policyName = '' } = spec
  if (paramKind && !isEqualJson(paramKind, before.paramKind) && !may('get', paramKind, { namespace: '*', name: '*' })) {
    const kind = `(kind=${paramKind.kind}, apiVersion=${paramKind.apiVersion})`
    errors.forbidden(
      'spec.paramKind',
      `${user} must have "get" permission on all objects of the referenced paramKind ${kind}`,
    )
  }
  const isSame = isEqualJson(paramRef, before.paramRef) && policyName === before.policyName
  if (paramRef && !isSame) {
    const policies = definition.resource.startsWith('mutating')
      ? mutatingadmissionpolicies
      : validatingadmissionpolicies
    const kind = specOf(registry.view().get(policies, '', policyName)?.object).paramKind
    const verb = paramRef.name ? 'get' : 'list'
    if (!may(verb, kind, { namespace: paramRef.namespace ?? '', name: paramRef.name ?? '' })) {
      const unknown = `unable to get policy ${policyName} to determine minimum required permissions and ${user}`
      errors.forbidden(
        'spec.paramRef',
        kind
          ? `${user} does not have "${verb}" permission on the object referenced by paramRef`
          : `${unknown} does not have "${verb}" permission for all groups, versions and resources`,
      )
    }
  }
  if (errors.causes.length > 0) throw invalid(definition, name, errors.causes)
}
