import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { EndpointSlice } from '../../../../../api/schema/generated/types/discovery-v1.ts'
import type { FamilyRanges } from '../../../../network/address/cluster-ranges.ts'
import type { Surroundings } from '../../../../network/address/endpoint-selection.ts'

/** The cluster objects that a plan is built from. A kind whose CRD is not installed has no objects. */
export interface Objects {
  list<T extends KubernetesObject>(ref: ResourceRef<T>, namespace?: string): T[]
  get<T extends KubernetesObject>(ref: ResourceRef<T>, key: string): T | undefined
  slicesOf(serviceKey: string): EndpointSlice[]
  hidden?: HiddenClaims
}

/** In the view of one site: the effect of the claims that `list` leaves out. The members are those of `HostOwners`. */
export interface HiddenClaims {
  hosts: Iterable<string>
  refusal(host: string, object: KubernetesObject): string | undefined
  excludes(host: string, wildcard: string, object: KubernetesObject): boolean
}

export interface PlanInput {
  nodeName: string
  serviceCidr: string
  clusterCidr?: string
  /** The ranges of a dual-stack cluster's second family. */
  secondary?: FamilyRanges
  clusterDomain?: string
  /** The addresses of the outside host names that have been looked up. */
  resolved?: ReadonlyMap<string, string[]>
  /** Read again at each change of endpoints. */
  surroundings?(): Surroundings
  /** All IP addresses of this machine. */
  hostAddresses: readonly string[]
  /** Where the node itself listens. */
  reservedPorts: readonly number[]
  /** Digests of patterns and ids of certificates that HAProxy would not load. */
  unloadable: ReadonlySet<string>
  nowMs: number
}
