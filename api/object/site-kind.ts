/** The Site kind. It is a CRD that the leader installs, so code that reads it must also work while it is absent. */
import type { KubernetesObject } from './object.ts'
import type { ResourceRef } from './resource-ref.ts'

export type SiteValue = string | number | boolean

export interface SiteSpec {
  /** The site gets as many voters as it can hold. */
  home?: boolean
  /** New namespaces are protected in this site. */
  protectsNamespaces?: boolean
  /** How long the site may be cut off before its pods are replaced elsewhere: a number and `s`, `m`, `h` or `d`. */
  lostAfter?: string
  /** An administrator has given the site up. Cleared when the site is heard again. */
  lost?: boolean
  /** IPv4 addresses on the site's network. A node that gets an ARP reply from one knows that its own cable works. */
  arpTargets?: string[]
  /** One of two servers continues alone if it reaches the router but not its partner. If both do, both write. */
  tieBreaker?: 'router'
  /** `KEY@HOST:PORT` of the witness that decides which of two servers continues alone. It overrides `tieBreaker`. */
  witness?: string
  /** Per-site values for SiteDeployments and SiteStacks. */
  values?: Record<string, SiteValue>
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

export interface WitnessAddress {
  /** Its public key, in hex. */
  key: string
  host: string
  port: number
}

/** `cluster` is the cluster's own store, which a cut-off site cannot reach. */
export type ArbiterChoice = ({ kind: 'witness' } & WitnessAddress) | { kind: 'router' } | { kind: 'cluster' }

export const witnessPattern = /^([0-9a-f]{64})@([a-zA-Z0-9.-]{1,253}|\[[0-9a-f:]{2,39}\]):([1-9][0-9]{0,4})$/

export const formatWitness = ({ key, host, port }: WitnessAddress): string =>
  `${key}@${host.includes(':') ? `[${host}]` : host}:${port}`

export function parseWitness(text: string | undefined): WitnessAddress | undefined {
  const [, key, host, port] = witnessPattern.exec(text ?? '') ?? []
  return key && host ? { key, host: host.replace(/[[\]]/g, ''), port: Number(port) } : undefined
}

/** The arbiter of the site's own log. */
export function siteArbiter(spec: SiteSpec | undefined): ArbiterChoice {
  const witness = parseWitness(spec?.witness)
  return witness ? { kind: 'witness', ...witness } : { kind: spec?.tieBreaker ?? 'cluster' }
}

/**
 * The arbiter of the cluster's log, given the site of each full peer. Only a cluster of two has one. If they are in
 * different sites, the router cannot decide, and the first site by name that has a witness provides it.
 */
export function clusterArbiter(
  serverSites: readonly (string | undefined)[],
  specOf: (site: string) => SiteSpec | undefined,
): Exclude<ArbiterChoice, { kind: 'cluster' }> | undefined {
  if (serverSites.length !== 2) return undefined
  for (const site of serverSites.toSorted()) {
    const choice = siteArbiter(site === undefined ? undefined : specOf(site))
    if (choice.kind === 'witness' || (choice.kind === 'router' && serverSites[0] === serverSites[1])) return choice
  }
  return undefined
}
