import type { KubernetesObject } from '../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { SiteValue } from '../../../../../api/object/site-kind.ts'
import type { SiteDeployment, SiteDeploymentSpec } from './kind.ts'

/** stack-definition.ts describes the fields. */
export interface StackChart {
  ref?: string
  content?: string
  values?: object
  pullSecret?: string
  ca?: string
  plainHTTP?: boolean
}

export interface SiteStackSpec
  extends Pick<SiteDeploymentSpec, 'siteSelector' | 'firstSites' | 'paused' | 'progressDeadlineSeconds'> {
  chart?: StackChart
  manifests?: string
  values?: Record<string, SiteValue>
  overrides?: { site: string; values?: Record<string, SiteValue>; chartValues?: object }[]
  secrets?: { name: string; from?: string }[]
  maxWaveSize?: number
  revision?: number
}

export const defaultWaveSize = 5
export const defaultDeadlineSeconds = 600

/** Installs a chart or manifests in each selected site, through one bound namespace and one HelmChart for each site. */
export interface SiteStack extends Omit<SiteDeployment, 'spec'> {
  spec: SiteStackSpec
}

export const siteStacks: ResourceRef<SiteStack> = {
  group: 'skein.local',
  version: 'v1',
  resource: 'sitestacks',
  kind: 'SiteStack',
  namespaced: false,
}

/** The name of the SiteStack. It replaces an owner reference, with which the garbage collector would delete data. */
export const stackLabel = 'skein.local/site-stack'

export const stackOf = (object: KubernetesObject | undefined): string | undefined =>
  object?.metadata?.labels?.[stackLabel]

/** Holds a stack's HelmCharts, their Jobs, and the Secrets that it may copy. It is not bound to a site. */
export const controlNamespace = (stack: string): string => `skein-stack-${stack}`

/** The ClusterRole for the objects of the CRDs that a stack has created. */
export const crdRole = (stack: string): string => `skein:site-stack:${stack}`

/** The stack cannot be installed until the user changes something. */
export class StackError extends Error {}

/** Cluster-scoped objects that a stack's sites have asked for. */
export interface ClusterObjects {
  digest: string
  approved: boolean
  /** Those of the sites that have asked for the objects. */
  namespaces: string[]
  objects: object[]
}
