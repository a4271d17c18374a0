/**
 * What features store in the cluster. A manifest's `state` names a module that lists its declarations. Admission, the CRD installer,
 * site renames, the permissions of edge nodes and the reference pages read those lists, and keep none of their own.
 */
import type { ObjectCheck } from '../../../api/object/object-check.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'

/** CRDs that Skein installs together. The leader keeps them up to date. */
export interface DeclaredCrds {
  kind: 'crds'
  resources: readonly ResourceRef[]
  /** Increase `revision` with each change of the CRDs. A leader never replaces those of a later release. */
  load(): Promise<{ crds: readonly CustomResourceDefinition[]; revision: number }>
  /** The action for which the feature calls `installCrds`, in Markdown. Without it, the leader creates them in every cluster. */
  installedBy?: string
  /** The value of `--disable` with which the leader leaves them alone. */
  disabledBy?: string
}

/** An action after which the cluster holds state that earlier releases would get wrong. `LevelGate` raises the level for it. */
export interface LevelUse {
  kind: 'level'
  level: number
  /** The subject of messages, such as "revoking a user". */
  what: string
}

export const levelUse = (level: number, what: string): LevelUse => ({ kind: 'level', level, what })

/** An `ObjectCheck` validates objects that belong to users, such as the annotations of a Service. */
export type Declaration = DeclaredCrds | LevelUse | (ObjectCheck & { kind?: undefined })

/** What schemas may need to know about the cluster. */
export interface ClusterFacts {
  clusterDomain: string
  dnsAddress: string
}

/** Every full peer loads this module at its start, so it imports large code lazily. */
export interface StateModule {
  state(cluster: ClusterFacts): readonly Declaration[]
}

export interface DeclaredState {
  crds: DeclaredCrds[]
  checks: ObjectCheck[]
}

export function collectState(all: readonly Declaration[]): DeclaredState {
  return {
    crds: all.filter((one) => one.kind === 'crds'),
    checks: all.filter((one) => one.kind === undefined),
  }
}

export async function loadState(
  features: readonly { settings?: () => Promise<StateModule> }[],
  cluster: ClusterFacts,
): Promise<DeclaredState> {
  const modules = await Promise.all(features.map(({ settings }) => settings?.()))
  return collectState(modules.flatMap((module) => module?.state(cluster) ?? []))
}
