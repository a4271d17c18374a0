/**
 * What features store in the cluster. A manifest's `state` names a module that lists its declarations. Admission, the CRD installer,
 * site renames, the permissions of edge nodes and the reference pages read those lists, and keep none of their own.
 */

import type { Client } from '../../../api/client/client.ts'
import type { EdgeConfigMaps, EdgeReaders } from '../../../api/object/edge-node.ts'
import type { KubernetesObject } from '../../../api/object/object.ts'
import type { ObjectCheck } from '../../../api/object/object-check.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import type { ClusterView } from '../../../api/resource/definition.ts'
import type { CustomResourceDefinition } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import type { ConfigMap } from '../../../api/schema/generated/types/core-v1.ts'
import type { Flags } from '../flags.ts'
import type { SettingsSchema } from '../settings.ts'
import type { SiteReference } from './site-reference.ts'
import type { StoreKeys } from './store-keys.ts'

/** A ConfigMap or Secret, or a family of them. Declare it with the functions of objects.ts. */
export interface DeclaredObject {
  kind: 'ConfigMap' | 'Secret'
  namespace: string
  /** A final `NAME` stands for any text. */
  name: string
  /** Of a Secret. */
  type?: string
  /** Markdown for a page in docs/reference. */
  about: string
  /** Only Skein and its commands write it. Otherwise it is a setting. */
  isManaged?: boolean
  schema?: SettingsSchema
  /** The description of each key of the schema. */
  keys?: Record<string, string>
  /** The edge nodes that may read this ConfigMap: all, or those that serve ingress. It must hold no credential then. */
  edge?: EdgeReaders
  check?: ObjectCheck
  /** What `skein export` writes in place of a ConfigMap's stored data. Undefined leaves the ConfigMap out. */
  exportedData?(stored: ConfigMap['data'], view: ClusterView): ConfigMap['data']
}

/** Objects of another kind that hold settings, for `skein export`. */
export interface DeclaredSettings<T extends KubernetesObject = KubernetesObject> {
  kind: 'settings'
  resource: ResourceRef<T>
  /** The object as a user would write it, or undefined if it is no setting. By default every object is exported. */
  exported?(object: T, view: ClusterView): T | undefined
  /** It is then exported only with the Secrets. */
  hasCredentials?(object: T): boolean
  /** The Secrets that the object needs, each as `NAMESPACE/NAME`. */
  secrets?(object: T, view: ClusterView): string[]
}

export const settingsOfKind = <T extends KubernetesObject>(
  resource: ResourceRef<T>,
  details: Omit<DeclaredSettings<T>, 'kind' | 'resource'> = {},
): DeclaredSettings => ({ kind: 'settings', resource, ...details })

/** The request that creates the first object of a set of CRDs. */
export interface FirstObject {
  kind: string
  client: Client
}

/** CRDs that Skein installs together. The leader keeps them up to date. */
export interface DeclaredCrds {
  kind: 'crds'
  resources: readonly ResourceRef[]
  /** Increase `revision` with each change of the CRDs. A leader never replaces those of a later release. */
  load(): Promise<{ crds: readonly CustomResourceDefinition[]; revision: number }>
  /** The action for which the feature calls `installCrds`, in Markdown. Without it, the leader creates them in every cluster. */
  installedBy?: string
  /** With it, the kinds are served before the CRDs exist. It installs them, and enables the feature, for an administrator's first object. */
  enable?(first: FirstObject): Promise<unknown>
  /** Part of the name of the Helm chart that has CRDs of the same names. While a HelmChart installs it, no object enables the feature. */
  leftToChart?: string
  /** The value of `--disable` with which the leader leaves them alone. */
  disabledBy?: string
}

/** An `ObjectCheck` validates objects that belong to users, such as the annotations of a Service. */
export type Declaration =
  DeclaredObject | DeclaredCrds | DeclaredSettings | StoreKeys | SiteReference | (ObjectCheck & { kind?: undefined })

/** What schemas may need to know about the cluster. */
export interface ClusterFacts {
  clusterDomain: string
  dnsAddress: string
}

/** Every full peer loads this module at its start, so it imports large code lazily. */
export interface StateModule {
  /** @param flags those of all features */
  state(cluster: ClusterFacts, flags: readonly Flags<object>[]): readonly Declaration[]
}

export interface DeclaredState {
  objects: DeclaredObject[]
  crds: DeclaredCrds[]
  settings: DeclaredSettings[]
  storeKeys: StoreKeys[]
  siteReferences: SiteReference[]
  checks: ObjectCheck[]
  edgeConfigMaps: EdgeConfigMaps
}

export function collectState(all: readonly Declaration[]): DeclaredState {
  const objects = all.filter((one) => 'namespace' in one)
  return {
    objects,
    crds: all.filter((one) => one.kind === 'crds'),
    settings: all.filter((one) => one.kind === 'settings'),
    storeKeys: all.filter((one) => one.kind === 'keys'),
    siteReferences: all.filter((one) => one.kind === 'sites'),
    checks: [...objects.flatMap(({ check }) => check ?? []), ...all.filter((one) => one.kind === undefined)],
    edgeConfigMaps: new Map(
      objects.flatMap(({ namespace, name, edge }) => (edge ? [[`${namespace}/${name}`, edge]] : [])),
    ),
  }
}

export async function loadState(
  features: readonly { state?: () => Promise<StateModule>; flags?: Flags<object> }[],
  cluster: ClusterFacts,
): Promise<DeclaredState> {
  const modules = await Promise.all(features.map(({ state }) => state?.()))
  const flags = features.flatMap((feature) => feature.flags ?? [])
  return collectState(modules.flatMap((module) => module?.state(cluster, flags) ?? []))
}

declare module '../feature.ts' {
  interface Feature<Needs, Gives, Options> {
    /** Imports the module that declares what it stores in the cluster. The declarations hold whether or not the feature runs. */
    state?: () => Promise<StateModule>
  }
}
