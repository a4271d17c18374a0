import { resourcePrefix } from '../../api/resource/cache/key.ts'
import { livenessKey, nodeLeasePrefix } from '../../api/resource/cache/liveness-record.ts'
import { leases, nodes, secrets } from '../../api/schema/generated/resources.ts'
import { isRoutineBelow } from '../../mesh/store/operation.ts'

const heartbeatPrefixes = [nodeLeasePrefix, resourcePrefix(nodes)]
const renewalPrefixes = [resourcePrefix(leases), livenessKey]
const secretPrefix = Buffer.from(resourcePrefix(secrets))

/** Nobody waits for writes of Node Leases and Node status, so the leader may batch them. */
export function isNodeHeartbeat(transaction: Uint8Array): boolean {
  return isRoutineBelow(heartbeatPrefixes, transaction)
}

/** Renewals of Leases are frequent, so they reach a site in batches unless somebody reads or writes there. */
export function isRenewal(transaction: Uint8Array): boolean {
  return isRoutineBelow(renewalPrefixes, transaction)
}

/**
 * Whether a message holds a write of a Secret. Keys are stored as text, so any encoding of a transaction contains them.
 * A merge that holds a Secret in a Conflict counts too, because its precondition names a mark that ends with the Secret's key.
 */
export function holdsSecret(message: Uint8Array): boolean {
  return Buffer.from(message.buffer, message.byteOffset, message.byteLength).includes(secretPrefix)
}

/** Kubernetes' rules for the mesh's log. */
export const logPolicies = { mayWait: isNodeHeartbeat, mayDelay: isRenewal, isSecret: holdsSecret }
