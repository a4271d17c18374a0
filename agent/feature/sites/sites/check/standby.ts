/** Whether the other servers of a site could take over its bound namespaces now. Pure. */

import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { boundSiteOf, verdictAnnotation } from '../../../../../api/object/site.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isEligibleNode } from '../../../../control/object/eligible-node.ts'
import { nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { listsAllImages, unlistedImages } from '../../../data/volumes/index.ts'
import { type ClusterFacts, isReported, pinsItsNode } from './facts.ts'
import { type Finding, finding, missingImage, type StandbyGap } from './finding.ts'
import { subjectOf } from './prediction.ts'
import { isReady } from './readiness.ts'
import { type Result, resultsOf } from './results.ts'
import { Scenario, serversOf } from './scenario.ts'
import { sharesOf } from './shared-volumes.ts'

/** The other findings are about workloads that have no standby, such as a pod with a local-path volume. */
const aboutStandby: Finding['code'][] = ['no-replica', 'no-room', 'no-matching-node', 'no-failover', 'not-ready']

/** Empty if any one server could stop. Undefined if the site has no standby, or no workload or replicated volume in a bound namespace. */
export function standbyGaps(site: string, facts: ClusterFacts): StandbyGap[] | undefined {
  const servers = serversOf(site, facts)
  const isBound = (namespace: string): boolean =>
    boundSiteOf(facts.namespaces.get(namespace)) === site && isReported(facts, { metadata: { namespace } })
  if (servers.length < 2 || !facts.namespaces.keys().some(isBound)) return undefined
  // The vote is judged separately, so that a missing vote hides no other gap.
  const scenarios = servers.map((server) =>
    Object.assign(deathOf(server, site, facts), { hasSiteQuorum: true, hasClusterQuorum: true, assumesVote: true }),
  )
  const results = resultsOf(site, scenarios, facts).filter(({ workload }) => isBound(workload.namespace))
  // During a drain, a volume's pod may be on no server.
  const hasVolumes = facts.storage.values().some(({ claim, volume }) => volume && isBound(namespaceOf(claim)))
  if (results.length === 0 && !hasVolumes) return undefined
  return servers.flatMap((server) => {
    const node = nameOf(server)
    const others = servers.filter((other) => other !== server)
    if (!others.some(isReady))
      return { ...finding('not-ready', `site ${site}`, `${nameOf(others[0]!)} is not ready`), node }
    if (!isReady(server)) return []
    const own = results.filter(({ failure }) => failure.node === node)
    const gaps = own.filter((result) => needsStandby(result, own, others, facts)).flatMap((one) => gapsOf(one, server))
    const distinct = new Map(gaps.map((gap) => [`${gap.subject} ${gap.text}`, { ...gap, node }]))
    return [...voteGaps(server, site, facts), ...pathGaps(node, site, facts), ...distinct.values()]
  })
}

/**
 * The gap that keeps a faulty server from yielding. The vote does not count, because the yield's commit proves it.
 * @param hasFailedDisk No pod with a volume can work there, so it is enough that one of them can move.
 */
export function yieldGap(
  site: string,
  faulty: string,
  known: ClusterFacts,
  hasFailedDisk: boolean,
): Finding | undefined {
  // The fault itself may have made the server unready, and stopped its copies.
  const nodes = known.nodes.map((node) => (nameOf(node) === faulty ? asReady(node) : node))
  const facts = { ...known, nodes, acceptsStaleCopies: true }
  const ofVote: Finding['code'][] = ['no-third-vote', 'no-site-log', 'vote-unavailable']
  const gaps = standbyGaps(site, facts)?.filter(({ node, code }) => node === faulty && !ofVote.includes(code))
  if (!gaps) return finding('no-failover', `site ${site}`, 'no workload has a standby')
  const canMove = ({ pod, workload }: Result): boolean =>
    pod.spec?.nodeName === faulty &&
    claimNamesOf(pod).some((name) => facts.storage.get(`${namespaceOf(pod)}/${name}`)?.volume) &&
    !gaps.some(({ subject }) => subject === subjectOf(workload) || subject === `site ${site}`)
  const death = new Scenario(site, { failure: 'death', node: faulty }, facts)
  return hasFailedDisk && resultsOf(site, [death], facts).some(canMove) ? undefined : gaps[0]
}

const deathOf = (server: Node, site: string, facts: ClusterFacts): Scenario =>
  new Scenario(site, { failure: 'death', node: nameOf(server) }, facts)

function needsStandby(result: Result, all: Result[], others: Node[], facts: ClusterFacts): boolean {
  const { pod, workload, failure, outcome } = result
  if (sharesOf(pod, facts).some(({ status }) => status.primary === failure.node) && pod.spec?.nodeName !== failure.node)
    return true
  if (workload.kind !== 'CronJob' && pod.spec?.nodeName !== failure.node) return false
  if (pinsItsNode(pod, facts) || !others.some((node) => isEligibleNode(pod, node))) return false
  // A workload with a pod on each server often forbids a second pod there, or leaves no room for it.
  const servesElsewhere = (): boolean =>
    all.some((one) => subjectOf(one.workload) === subjectOf(workload) && isOnOneOf(one, others))
  return !((outcome.code === 'no-matching-node' || outcome.code === 'no-room') && servesElsewhere())
}

const isOnOneOf = ({ pod }: Result, nodes: Node[]): boolean =>
  nodes.some((node) => nameOf(node) === pod.spec?.nodeName && isReady(node))

function gapsOf(
  { pod, workload, outcome: { code, reason = '', remedy }, targets = [] }: Result,
  server: Node,
): Finding[] {
  const subject = subjectOf(workload)
  const lacking = (node: Node): string[] => (listsAllImages(node) ? unlistedImages(pod, node) : [])
  // If the server lacks the image too, the workload loses nothing with that server. Edge nodes do not prefetch.
  const images = targets
    .filter((node) => !isEdgeNode(node))
    .flatMap((node) =>
      lacking(node)
        .filter((image) => !lacking(server).includes(image))
        .map((image) => missingImage(subject, nameOf(node), image, `${nameOf(node)} does not have the image ${image}`)),
    )
  return code && aboutStandby.includes(code)
    ? [{ ...finding(code, subject, reason), ...(remedy && { remedy }) }, ...images]
    : images
}

/** Without grants, the server's pods freeze when its agent stops. */
const pathGaps = (node: string, site: string, { guards }: ClusterFacts): StandbyGap[] =>
  (guards?.get(node)?.unreachable ?? []).map((other) => ({
    ...finding('guard-unreachable', `site ${site}`, `the guard on ${other} does not respond to ${node}`),
    node,
  }))

function voteGaps(server: Node, site: string, facts: ClusterFacts): StandbyGap[] {
  const { hasSiteQuorum } = deathOf(server, site, facts)
  if (hasSiteQuorum) return []
  const [node, subject] = [nameOf(server), `site ${site}`]
  const text = `the site has no quorum without ${node}`
  const atBest: ClusterFacts = { ...facts, nodes: facts.nodes.map(asReady), siteLogs: new Map([[site, 'planned']]) }
  if (serversOf(site, facts).some((one) => !deathOf(one, site, atBest).hasSiteQuorum))
    return [{ ...finding('no-third-vote', subject, text), node, isPermanent: true }]
  return [{ ...finding(hasSiteQuorum === undefined ? 'no-site-log' : 'vote-unavailable', subject, text), node }]
}

const asReady = ({ metadata, status }: Node): Node => ({
  metadata: { ...metadata, annotations: { ...metadata?.annotations, [verdictAnnotation]: '' } },
  status: { ...status, conditions: [{ type: 'Ready', status: 'True' }] },
})
