import { hostClaimsAnnotation } from '../../object/host-claims.ts'
import type { ApiObject } from '../../object/object.ts'
import { claimsAnnotation } from '../../schema/service/port-claims.ts'
import type { Call } from '../request/call.ts'

/**
 * The Kubernetes provider of Terraform and OpenTofu plans to remove every annotation that its configuration lacks, except
 * those of kubernetes.io. Admission restores the claim records on each write, so the plan would never be empty. The records
 * are stored under these names, and are therefore left out of the objects that the provider gets.
 * Its typed resources and `kubernetes_manifest` have different user agents.
 */
export const hidesClaims = ({ request }: Call): boolean =>
  /^(?:HashiCorp\/\S+ Terraform\/|terraform-provider-kubernetes)/.test(request.headers.get('user-agent') ?? '')

export function withoutClaims(object: ApiObject): ApiObject {
  const { [claimsAnnotation]: ports, [hostClaimsAnnotation]: hosts, ...others } = object.metadata.annotations ?? {}
  if (ports === undefined && hosts === undefined) return object
  const { annotations: _, ...metadata } = object.metadata
  return { ...object, metadata: Object.keys(others).length > 0 ? { ...metadata, annotations: others } : metadata }
}
