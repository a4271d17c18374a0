/** Which arbiter decides between two servers. */
import type { SiteSpec } from './site-kind.ts'

export interface WitnessAddress {
  /** Its public key, in hex. */
  key: string
  host: string
  port: number
}

/** `cluster` is the cluster's own store, which a cut-off site cannot reach. */
export type ArbiterChoice = ({ kind: 'witness' } & WitnessAddress) | { kind: 'router' } | { kind: 'cluster' }

export const witnessPattern = /^([0-9a-f]{64})@([a-zA-Z0-9.-]{1,253}):([1-9][0-9]{0,4})$/

export const formatWitness = ({ key, host, port }: WitnessAddress): string => `${key}@${host}:${port}`

export function parseWitness(text: string | undefined): WitnessAddress | undefined {
  const [, key, host, port] = witnessPattern.exec(text ?? '') ?? []
  return key && host ? { key, host, port: Number(port) } : undefined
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
