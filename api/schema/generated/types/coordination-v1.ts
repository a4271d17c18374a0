// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { ListMeta, ObjectMeta } from './meta-v1.ts'

/** Lease defines a lease concept. */
export interface Lease {
  apiVersion?: 'coordination.k8s.io/v1'
  kind?: 'Lease'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec contains the specification of the Lease. */
  spec?: LeaseSpec
}

/** LeaseList is a list of Lease objects. */
export interface LeaseList {
  apiVersion?: 'coordination.k8s.io/v1'
  kind?: 'LeaseList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** items is a list of schema objects. */
  items: Lease[]
}

/** LeaseSpec is a specification of a Lease. */
export interface LeaseSpec {
  /** holderIdentity contains the identity of the holder of a current lease. */
  holderIdentity?: string
  /** leaseDurationSeconds is a duration that candidates for a lease need to wait to force acquire it. */
  leaseDurationSeconds?: number
  /** acquireTime is a time when the current lease was acquired. */
  acquireTime?: string
  /** renewTime is a time when the current holder of a lease has last updated the lease. */
  renewTime?: string
  /** leaseTransitions is the number of transitions of a lease between holders. */
  leaseTransitions?: number
  /** strategy indicates the strategy for picking the leader for coordinated leader election. */
  strategy?: string
  /** preferredHolder signals to a lease holder that the lease has a more optimal holder and should be given up. */
  preferredHolder?: string
}
