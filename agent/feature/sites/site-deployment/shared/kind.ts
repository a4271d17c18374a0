import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { DeploymentSpec } from '../../../../../api/schema/generated/types/apps-v1.ts'
import type { LabelSelector, ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'

export interface SiteOverride {
  site: string
  replicas?: number
  values?: Record<string, string>
}

export interface SiteDeploymentSpec
  extends Pick<DeploymentSpec, 'replicas' | 'template' | 'strategy' | 'minReadySeconds' | 'progressDeadlineSeconds'> {
  siteSelector?: LabelSelector
  values?: Record<string, string>
  overrides?: SiteOverride[]
  firstSites?: string[]
  paused?: boolean
}

export type SitePhase = 'Ready' | 'Updating' | 'Waiting' | 'Offline' | 'Failed' | 'Drifted' | 'Stopping' | 'Stopped'

export interface SiteProgress {
  site: string
  /** Only in a SiteStack. */
  namespace?: string
  phase: SitePhase
  /** The site has the current specification. */
  updated: boolean
  message?: string
}

export type RolloutPhase = 'Complete' | 'Progressing' | 'WaitingForSites' | 'Paused' | 'Failed' | 'Drifted' | 'Deleted'

export interface SiteDeploymentStatus {
  observedGeneration?: number
  phase: RolloutPhase
  message: string
  selectedSites: number
  readySites: number
  sites: SiteProgress[]
  conditions?: { type: string; status: string; reason: string; message: string; lastTransitionTime?: string }[]
}

/** Runs a number of replicas in each selected site, through one Deployment for each site. */
export interface SiteDeployment {
  apiVersion?: string
  kind?: string
  metadata: ObjectMeta
  spec: SiteDeploymentSpec
  status?: SiteDeploymentStatus
}

export const siteDeployments: ResourceRef<SiteDeployment> = {
  group: 'skein.local',
  version: 'v1',
  resource: 'sitedeployments',
  kind: 'SiteDeployment',
  namespaced: true,
}

/** On a site's Deployment and its pods: the name of the SiteDeployment. */
export const ownerLabel = 'skein.local/site-deployment'

export function deploymentName(owner: string, site: string): string {
  return `${owner}-${site}`
}

/** The order of a rollout or a removal: `first`, and then the other sites by name. */
export function inOrder<T extends { site: string }>(first: readonly string[], targets: readonly T[]): T[] {
  const rank = ({ site }: T): number => (first.includes(site) ? first.indexOf(site) : first.length)
  return targets.toSorted((a, b) => rank(a) - rank(b) || (a.site < b.site ? -1 : 1))
}
