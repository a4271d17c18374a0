import {
  type ClaimRecord,
  claimingResources,
  claimRecordOf,
  claimsOf,
  hostClaimsAnnotation,
} from '../object/host-claims.ts'
import type { ApiObject } from '../object/object.ts'
import { qualifiedResource } from '../object/status.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'

/**
 * Records when an object claimed each of its host names. The first claim owns a name, and `creationTimestamp` alone would
 * let a tenant take another tenant's host by adding it to an old object.
 */
export const hostClaims: AdmissionPlugin = {
  name: 'HostClaims',
  mutate({ definition, object, current, view }) {
    if (!object) return
    const resource = qualifiedResource(definition)
    const isNamedService = resource === 'services' && [object, current].some((one) => one && claimsOf(one).length > 0)
    if (!isNamedService && !claimingResources.has(resource)) return
    const now = new Date(view.nowMs).toISOString()
    const record = JSON.stringify(current ? updatedRecord(object, current, now) : { created: now })
    const { metadata } = object
    if (record !== '{}') metadata.annotations = { ...metadata.annotations, [hostClaimsAnnotation]: record }
    else if (metadata.annotations?.[hostClaimsAnnotation] !== undefined) {
      const { [hostClaimsAnnotation]: _, ...others } = metadata.annotations
      metadata.annotations = others
    }
  },
}

function updatedRecord(object: ApiObject, current: ApiObject, now: string): ClaimRecord {
  const { created, added: before = {} } = claimRecordOf(current)
  const held = new Set(claimsOf(current))
  const added = claimsOf(object)
    .filter((claim) => !held.has(claim) || Object.hasOwn(before, claim))
    .map((claim) => [claim, held.has(claim) ? before[claim] : now])
  return { created, added: added.length > 0 ? Object.fromEntries(added) : undefined }
}
