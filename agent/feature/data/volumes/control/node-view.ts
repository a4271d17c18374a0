/** Turns Nodes and the holders' answers into the input of the decisions. */

import { hasCapability } from '../../../../../api/object/capabilities.ts'
import { explicitZoneOf, siteOf, verdictOf } from '../../../../../api/object/site.ts'
import type { ReplicatedVolume } from '../../../../../api/object/volume-kind.ts'
import { siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { verdictTimeMs } from '../../../../control/object/failed-over.ts'
import { leaseEndedAfterMs } from '../../../../control/object/failover-timing.ts'
import { type Fence, fencedPrecondition, fenceMarkOf, fencePrefix } from '../../../../control/object/fencing.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import { networkOf, volumeSupportOf } from '../../../../control/object/replicated-volume.ts'
import { logOf } from '../../../../control/volume-state/client.ts'
import type { SiteLogs } from '../../../../framework/state/site-logs.ts'
import { deadForMs } from '../decision/loss.ts'
import type { NodeFacts, Nodes } from '../decision/node-facts.ts'
import type { HolderReport, HolderReports } from '../holder/report.ts'

export function factsOf(node: Node, nowMs: number): NodeFacts {
  const ready = node.status?.conditions?.find(({ type }) => type === 'Ready')
  const deadAtMs = verdictOf(node) === 'dead' ? verdictTimeMs(node) : undefined
  return {
    name: nameOf(node),
    site: siteOf(node),
    zone: explicitZoneOf(node),
    bootId: node.status?.nodeInfo?.bootID,
    network: networkOf(node),
    // A branch leaves the conditions of the nodes that it does not reach as they were.
    health: ready?.status === 'True' && verdictOf(node) !== 'cut-off' ? 'ready' : absenceOf(node),
    forMs: Math.max(0, nowMs - Date.parse(ready?.lastTransitionTime ?? '')) || 0,
    deadForMs: deadAtMs && Math.max(0, nowMs - deadAtMs),
    isHolderDown: !hasCapability(node, 'volume-holder'),
    isCordoned: node.spec?.unschedulable === true,
    ...volumeSupportOf(node),
  }
}

/** For a bound volume, a node whose lease has ended is dead. The pods of other volumes have no guard, and may still be writing. */
export function boundFactsOf(node: Node, nowMs: number): NodeFacts {
  const [facts, mark] = [factsOf(node, nowMs), fenceMarkOf(node)]
  if (!mark || facts.health === 'out-of-service') return facts
  const forMs = Math.max(deadForMs(facts), Math.max(0, nowMs - mark.atMs) + leaseEndedAfterMs)
  return {
    ...facts,
    health: 'dead',
    forMs,
    deadForMs: forMs,
    hasFailedDisk: mark.hasFailedDisk,
    fence: mark.isComplete ? 'complete' : 'lease-ended',
  }
}

function absenceOf(node: Node): NodeFacts['health'] {
  if (node.spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/out-of-service')) return 'out-of-service'
  return verdictOf(node) === 'dead' ? 'dead' : 'away'
}

/** Such a node sends heartbeats and may run pods, but answers no request about its volumes. */
export function runsWithoutHolder(node: Node): boolean {
  const isHeard = node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status !== 'Unknown') === true
  return isHeard && absenceOf(node) === 'away' && !hasCapability(node, 'volume-holder')
}

export function nodesOf(all: readonly Node[], nowMs: number, read = factsOf): Nodes {
  return new Map(all.map((node) => [nameOf(node), read(node, nowMs)]))
}

/** The reports of those nodes that answer. */
export async function askNodes(
  holders: HolderReports,
  nodes: readonly string[],
  volume: ReplicatedVolume,
  verifies = false,
): Promise<HolderReport[]> {
  const answers = await Promise.allSettled(nodes.map(async (node) => holders.ask(node, nameOf(volume), verifies)))
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
}

/** Whether the site's log says that the pods on the volume's primary are frozen or gone. Throws StoreError. */
export async function isPrimaryFenced(logs: SiteLogs | undefined, volume: ReplicatedVolume): Promise<boolean> {
  const fences = (await logOf(logs, siteOwnerOf(volume))?.list<Fence>(fencePrefix)) ?? []
  return fencedPrecondition(fences, volume.status.primary) !== undefined
}
