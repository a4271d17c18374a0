/** The state of each site, from its Nodes. Pure. */

import { isWorkerDisabled } from '../../../../api/object/capabilities.ts'
import type { ServerStatus } from '../../../../api/object/health/server-state.ts'
import { siteNamePattern, siteOf, type Verdict, verdictOf } from '../../../../api/object/site.ts'
import { defaultLostAfter, type Site, type SitePhase } from '../../../../api/object/site-kind.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { NodeDetails } from '../../../cluster/rpc.ts'
import { isReady, readiness } from './check/readiness.ts'

/** Printed as JSON: fields are only added. */
export interface SiteSummary {
  name: string
  phase: SitePhase
  home: boolean
  lostAfter: string
  nodes: { name: string; ready: boolean; voter: boolean; verdict?: Verdict; status?: ServerStatus }[]
  /** As in `skein health`. `phase` follows the Node objects, so it changes later, and only with quorum. */
  status?: ServerStatus
}

export function withStatus<T extends SiteSummary>(summary: T, details: readonly NodeDetails[] = []): T {
  const nodes = summary.nodes.map((node) => ({
    ...node,
    status: details.find(({ name }) => name === node.name)?.status,
  }))
  return { ...summary, nodes, status: details.find(({ site }) => site === summary.name)?.siteStatus }
}

/** The node's site, unless the label cannot be the name of a Site. */
export function validSiteOf(node: Node | undefined): string | undefined {
  const site = siteOf(node)
  return site !== undefined && siteNamePattern.test(site) ? site : undefined
}

/** Sorted by name. If several Sites with nodes have `spec.home`, the first is the home site. */
export function summarize(nodes: readonly Node[], sites: readonly Site[], voters: readonly string[]): SiteSummary[] {
  const bySite = Map.groupBy(nodes, validSiteOf)
  const specs = new Map(sites.map(({ metadata, spec }) => [metadata?.name, spec]))
  const names = [...new Set([...bySite.keys(), ...specs.keys()])].filter((name) => name !== undefined).sort()
  const home = names.find((name) => specs.get(name)?.home && bySite.has(name))
  return names.map((name) => ({
    name,
    phase: phaseOf(bySite.get(name) ?? []),
    home: name === home,
    lostAfter: specs.get(name)?.lostAfter ?? defaultLostAfter,
    nodes: (bySite.get(name) ?? [])
      .map((node) => {
        const name = node.metadata!.name!
        return { name, ready: isReady(node), voter: voters.includes(name), verdict: verdictOf(node) }
      })
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
  }))
}

function phaseOf(nodes: readonly Node[]): SitePhase {
  if (nodes.length === 0) return 'Empty'
  if (nodes.every((node) => isReady(node) || isWorkerDisabled(node))) return 'Ready'
  if (nodes.some((node) => verdictOf(node) === undefined && readiness(node) !== 'Unknown')) return 'Degraded'
  return nodes.some((node) => verdictOf(node) === 'lost') ? 'Lost' : 'CutOff'
}

export const readyText = ({ nodes }: SiteSummary): string =>
  `${nodes.filter(({ ready }) => ready).length}/${nodes.length}`

export const voterCount = ({ nodes }: SiteSummary): number => nodes.filter(({ voter }) => voter).length
