import type { ReplicatedVolume } from '../../../../api/object/volume-kind.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import type { PodDisruptionBudget } from '../../../../api/schema/generated/types/policy-v1.ts'
import type { CSINode, CSIStorageCapacity, StorageClass } from '../../../../api/schema/generated/types/storage-v1.ts'
import type { Labels } from '../../object/selector.ts'
import type { PodClaims } from '../device/pod-claims.ts'
import type { NodeInfo, PodInfo } from '../model/node-info.ts'

/** Volumes as the scheduler sees them. */
export interface StorageView {
  claim(namespace: string, name: string): PersistentVolumeClaim | undefined
  volume(name: string): PersistentVolume | undefined
  volumes(): readonly PersistentVolume[]
  storageClass(name: string): StorageClass | undefined
  replicated?(name: string): ReplicatedVolume | undefined
  /** What drivers say of a node. */
  csiNode(name: string): CSINode | undefined
  /** Whether pods with volumes of this driver go only to nodes that have it. */
  isWaitedFor?(driver: string): boolean
  /** The storage capacities for a class; undefined if its driver does not publish them. */
  capacities?(storageClass: StorageClass): readonly CSIStorageCapacity[] | undefined
}

/** The cluster at one moment: all that a decision depends on beside the pod itself. */
export interface Snapshot {
  nodes: readonly NodeInfo[]
  node(name: string): NodeInfo | undefined
  labelsOfNamespace(name: string): Labels
  /** Pods nominated to the node by a preemption and not bound yet. */
  nominated(nodeName: string): readonly PodInfo[]
  storage: StorageView
  budgets(namespace: string): readonly PodDisruptionBudget[]
  /** Undefined if the pod needs no devices from ResourceClaims. */
  deviceNeeds?(pod: PodInfo): PodClaims | undefined
}

/** The snapshot with one node replaced, for simulation. */
export function withNode(snapshot: Snapshot, changed: NodeInfo): Snapshot {
  // Not spread: a snapshot may be an object with getters.
  return {
    nodes: snapshot.nodes.map((node) => (node.name === changed.name ? changed : node)),
    node: (name) => (name === changed.name ? changed : snapshot.node(name)),
    labelsOfNamespace: (name) => snapshot.labelsOfNamespace(name),
    nominated: (name) => snapshot.nominated(name),
    budgets: (namespace) => snapshot.budgets(namespace),
    storage: snapshot.storage,
    deviceNeeds: (pod) => snapshot.deviceNeeds?.(pod),
  }
}
