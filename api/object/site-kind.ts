/** The Site kind. It is a CRD that the leader installs, so code that reads it must also work while it is absent. */
import type { KubernetesObject } from './object.ts'
import type { ResourceRef } from './resource-ref.ts'

export interface SiteSpec {
  /** The site gets as many voters as it can hold. */
  home?: boolean
  /** How long the site may be cut off before its pods are replaced elsewhere: a number and `s`, `m`, `h` or `d`. */
  lostAfter?: string
  /** An administrator has given the site up. Cleared when the site is heard again. */
  lost?: boolean
  /** IPv4 addresses on the site's network. A node that gets an ARP reply from one knows that its own cable works. */
  witnesses?: string[]
  /** One of two servers continues alone if it reaches the router but not its partner. If both do, both write. */
  tieBreaker?: 'router'
  /** `KEY@HOST:PORT` of the witness that decides which of two servers continues alone. It overrides `tieBreaker`. */
  witness?: string
  /** Per-site values for SiteDeployments. */
  values?: Record<string, string>
}

export type SitePhase = 'Ready' | 'Degraded' | 'CutOff' | 'Lost' | 'Empty'

export interface SiteStatus {
  phase?: SitePhase
  /** Node names, sorted. */
  nodes?: string[]
  /** Ready nodes and all nodes, such as `1/2`. */
  ready?: string
  voters?: number
}

export interface Site extends KubernetesObject {
  spec?: SiteSpec
  status?: SiteStatus
}

export const defaultLostAfter = '72h'

export const sites: ResourceRef<Site> = {
  group: 'skein.local',
  version: 'v1',
  resource: 'sites',
  kind: 'Site',
  namespaced: false,
}
