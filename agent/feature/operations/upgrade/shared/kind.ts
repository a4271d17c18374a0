import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'

/** The exact texts of `release.json` and `release.json.sig`. */
export interface SignedManifest {
  manifest: string
  signature: string
}

export const desiredStates = ['Active', 'Paused', 'Aborted', 'RolledBack'] as const
export const defaultDurations = { confirmAfter: '7d', healthTimeout: '3m', minHealthy: '1m' }

/** crd.ts describes the fields. */
export interface UpgradeSpec extends SignedManifest, Partial<typeof defaultDurations> {
  url?: string
  state?: (typeof desiredStates)[number]
  stateRelease?: string
  attempt?: number
  canary?: string
  ignoreWindows?: boolean
}

/** The rollout waits for a `Blocked` node, and passes over a `Manual` node, which only an administrator can upgrade. */
export const nodePhases = ['Pending', 'Downloading', 'Blocked', 'Manual', 'Staged', 'Trial', 'Done', 'Failed'] as const
export type NodePhase = (typeof nodePhases)[number]

/** Written by the node itself, or by the leader for a node that is too old for that. */
export interface NodeReport {
  /** The release, direction and attempt that `phase` is about. */
  goal: string
  phase: NodePhase
  message: string
  version: string
  /** The architectures for which the node can send the executable. */
  holds: string[]
  receivedBytes?: number
}

export type UpgradePhase = 'Progressing' | 'Paused' | 'Aborted' | 'Failed' | 'Upgraded' | 'Confirmed' | 'RolledBack'

/** The leader's permission for one node to restart. */
export interface Turn {
  node: string
  goal: string
  since: string
}

/** Written by the leader. */
export interface Progress {
  phase: UpgradePhase
  message: string
  turn?: Turn
  snapshot?: string
  upgradedAt?: string
  confirmedAt?: string
}

export interface UpgradeStatus extends Partial<Progress> {
  observedGeneration?: number
  logGeneration?: number
  /** The release that `snapshot`, `upgradedAt` and `confirmedAt` are about. */
  release?: string
  goal?: string
  version?: string
  nodes?: Record<string, NodeReport>
}

export interface Upgrade {
  apiVersion?: string
  kind?: string
  metadata: ObjectMeta
  spec: UpgradeSpec
  status?: UpgradeStatus
}

export const upgrades: ResourceRef<Upgrade> = {
  group: 'skein.local',
  version: 'v1',
  resource: 'upgrades',
  kind: 'Upgrade',
  namespaced: false,
}

/** There is one Upgrade, so that two rollouts cannot compete. */
export const upgradeName = 'cluster'
