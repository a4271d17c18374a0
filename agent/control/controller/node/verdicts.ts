import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { isAutonomous, siteOf, type Verdict } from '../../../../api/object/site.ts'
import { defaultLostAfter, type Site, sites } from '../../../../api/object/site-kind.ts'
import { replicatedVolumes } from '../../../../api/object/volume-kind.ts'
import { configmaps, namespaces, nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import { missedPulseMs } from '../../../../mesh/clock/mesh-timing.ts'
import { durationMs } from '../../../framework/duration.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { verdictTimeMs } from '../../object/failed-over.ts'
import { nameOf } from '../../object/meta.ts'
import { failoverConfigMapKey, failoverSettings } from './failover-settings.ts'
import { freshReportMs, judge, type NodeEvidence } from './judge.ts'
import type { NodeObservations } from './observations.ts'

export interface Judgement {
  evidence: NodeEvidence
  verdict: Verdict | undefined
  /** When to judge again, because signs of life over the mesh cause no event. */
  againMs: number
}

/** The other nodes of the node's site. Nodes that have no site yet count as one site. */
export function othersInSite({ informers }: ControlContext, node: Node): Node[] {
  const indexed = informers.indexed(nodes, 'failoverSite', (one) => [siteOf(one) ?? ''])
  return indexed.byIndex('failoverSite', siteOf(node) ?? '').filter((other) => nameOf(other) !== nameOf(node))
}

/** Collects what the judge needs on main. Undefined for a node that has not been observed. */
export async function judgeNode(
  context: ControlContext,
  observations: NodeObservations,
  node: Node,
): Promise<Judgement | undefined> {
  const { informers, clock } = context
  const [heard, nowMs] = [context.heard(), clock.monotonicMs()]
  const evidence = observations.evidence(node, heard, nowMs)
  if (!evidence) return undefined
  const others = othersInSite(context, node).flatMap((other) => observations.evidence(other, heard, nowMs) ?? [])
  const isSuspectEdge =
    evidence.isEdge && !evidence.verdict && others.some(({ edgeReports }) => edgeReports.includes(evidence.name))
  evidence.hasFailedProbe = isSuspectEdge && context.hasFailedProbe?.(evidence.name) === true
  const isReported =
    isSuspectEdge || others.some(({ reports }) => (reports.get(evidence.name) ?? freshReportMs) < freshReportMs)
  const isFast =
    isReported &&
    (failoverSettings(informers.of(configmaps).get(failoverConfigMapKey)).isEnabled ||
      informers.of(namespaces).list().some(isAutonomous) ||
      hasVolumeToFailOver(context, node))
  const isLost = evidence.verdict === 'cut-off' && (await isSiteLost(context, node))
  const verdict = judge(evidence, others, { isFast, isLost })
  const againMs = isFast && verdict !== 'dead' ? 250 : evidence.isUnknown ? 5000 : Number.POSITIVE_INFINITY
  return { evidence, verdict, againMs }
}

function hasVolumeToFailOver({ informers }: ControlContext, node: Node): boolean {
  const volumes = informers.ifStarted(replicatedVolumes)?.list() ?? []
  return volumes.some(
    ({ spec, status }) => status.primary === nameOf(node) && spec.policy.failover === 'auto' && !status.trashedAt,
  )
}

/** Clears `spec.lost` of a Site that is heard, so that it does not apply to the next cut. */
export async function reclaimSite(context: ControlContext, node: Node, evidence: NodeEvidence): Promise<void> {
  if (evidence.isUnknown || !evidence.wasHeard || evidence.silentMs >= missedPulseMs) return
  const site = await readSite(context, node)
  if (site?.spec?.lost)
    await context.client.resource(sites).patch(nameOf(site), { spec: { lost: null } }, { type: 'merge' })
}

async function isSiteLost(context: ControlContext, node: Node): Promise<boolean> {
  const { lost = false, lostAfter = '' } = (await readSite(context, node))?.spec ?? {}
  const nowMs = context.clock.nowMs()
  return lost || nowMs - (verdictTimeMs(node) ?? nowMs) >= (durationMs(lostAfter) ?? durationMs(defaultLostAfter)!)
}

/** Reads the local cache. An informer would poll for as long as the Site CRD is not installed. */
async function readSite({ client }: ControlContext, node: Node): Promise<Site | undefined> {
  const name = siteOf(node)
  return name ? await client.resource(sites).get(name, { resourceVersion: '0' }).catch(ignoreNotFound) : undefined
}
