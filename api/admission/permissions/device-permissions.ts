import { type Authorizer, notAllowed } from '../../auth/authorizer.ts'
import { isEqualJson } from '../../object/json-value.ts'
import { invalid } from '../../object/status.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { ResourceClaim, ResourceClaimStatus } from '../../schema/generated/types/resource-v1.ts'
import { deviceId } from '../../schema/validation/resource/claim-status.ts'
import { FieldErrors } from '../../schema/validation/rule/field-error.ts'

/** A PUT and a patch of the status have the same effect, so permission for either is enough. */
const verbs = ['update', 'patch']

/**
 * Checks the extra permissions for writing a ResourceClaim's status: `binding` to change its allocation, and `driver`
 * to change a driver's device status. Upstream: AuthorizedForBinding and AuthorizedForDeviceStatus of
 * pkg/registry/resource.
 */
export function checkDevicePermissions(authorizer: Authorizer, request: AdmissionRequest): void {
  const { definition, subresource, object, current, context, namespace, name } = request
  if (definition.resource !== 'resourceclaims' || subresource !== 'status') return
  const { user } = context
  const [status = {}, before = {}] = [object, current].map((claim) => (claim as ResourceClaim | undefined)?.status)
  /** The denial message for the first verb, or undefined if any of the verbs is allowed. */
  const refusal = (permissions: string[], of: { subresource: string; namespace: string; name: string }) => {
    const { group, version, resource } = definition
    const asked = { user, isResource: true, group, version, resource, path: '', ...of }
    const isAllowed = permissions.some((verb) => authorizer.authorize({ ...asked, verb }).allowed)
    return isAllowed ? undefined : notAllowed({ ...asked, verb: permissions[0]! }).message
  }
  const errors = new FieldErrors()
  const isBound =
    isEqualJson(status.allocation, before.allocation) && isEqualJson(status.reservedFor, before.reservedFor)
  const ofBinding = isBound ? undefined : refusal(verbs, { subresource: 'binding', namespace: '', name: '' })
  if (ofBinding !== undefined) {
    const detail = `requires resource="resourceclaims/binding", verb="update" permission: ${ofBinding}`
    errors.forbidden('status.allocation', `changing status.allocation or status.reservedFor ${detail}`)
  }
  const places = isOnNodeOf(user.extra, status) ? ['associated-node', 'arbitrary-node'] : ['arbitrary-node']
  const permissions = places.flatMap((place) => verbs.map((verb) => `${place}:${verb}`))
  for (const driver of status.allocation ? changedDrivers(status, before) : []) {
    const ofDriver = refusal(permissions, { subresource: 'driver', namespace, name: driver })
    if (ofDriver === undefined) continue
    const detail = `requires resource="resourceclaims/driver", verb="${places.at(-1)}:update" permission: ${ofDriver}`
    errors.forbidden('status.devices', `changing status.devices ${detail}`)
  }
  if (errors.causes.length > 0) throw invalid(definition, name, errors.causes)
}

function changedDrivers(status: ResourceClaimStatus, before: ResourceClaimStatus): Set<string> {
  const known = new Map((before.devices ?? []).map((device) => [deviceId(device), device]))
  const drivers = new Set<string>()
  for (const device of status.devices ?? []) {
    if (!isEqualJson(device, known.get(deviceId(device)))) drivers.add(device.driver)
    known.delete(deviceId(device))
  }
  for (const device of known.values()) drivers.add(device.driver)
  return drivers
}

/** The token of a pod's account says on which node the pod is. */
function isOnNodeOf(extra: Record<string, string[]> = {}, { allocation }: ResourceClaimStatus): boolean {
  const [term, ...others] = allocation?.nodeSelector?.nodeSelectorTerms ?? []
  const [field, ...moreFields] = term?.matchFields ?? []
  if (!field || others.length + moreFields.length + (term?.matchExpressions?.length ?? 0) > 0) return false
  const nodes = extra['authentication.kubernetes.io/node-name'] ?? []
  const isNamed = field.key === 'metadata.name' && field.operator === 'In'
  return isNamed && nodes.length === 1 && isEqualJson(field.values, nodes)
}
