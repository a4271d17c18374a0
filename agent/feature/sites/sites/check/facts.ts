import type { ValidatingWebhook } from '../../../../../api/schema/generated/types/admissionregistration-v1.ts'
import type { ReplicaSet } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { Namespace, Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../../../api/schema/generated/types/discovery-v1.ts'

/** The state of the cluster that a check reads. */
export interface ClusterFacts {
  nodes: readonly Node[]
  namespaces: ReadonlyMap<string, Namespace>
  /** The active pods that have a node. */
  pods: readonly Pod[]
  /** By uid. */
  replicaSets: ReadonlyMap<string, ReplicaSet>
  slices: readonly EndpointSlice[]
  /** Mutating and validating. */
  webhooks: readonly ValidatingWebhook[]
  voters: readonly string[]
  /** Fast failover also applies outside autonomous namespaces. */
  isFailoverEnabled: boolean
  /** Reports only on this namespace. Pods of the others still take up room. */
  onlyNamespace?: string
}

export function isReported({ onlyNamespace }: ClusterFacts, pod: Pod): boolean {
  return onlyNamespace === undefined || pod.metadata?.namespace === onlyNamespace
}

export interface CheckedSite {
  name: string
  home: boolean
  nodes: readonly { name: string; ready: boolean }[]
}
