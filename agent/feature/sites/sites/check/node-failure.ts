/** Which pods would not be replaced next door if one node of a site died. Pure. */

import { lackText } from '../../../../../api/object/capabilities.ts'
import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { isAutonomous } from '../../../../../api/object/site.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { isTolerated } from '../../../../control/object/taint.ts'
import { SchedulerCache } from '../../../../control/scheduler/cache.ts'
import { firstRejection, prepareFilters } from '../../../../control/scheduler/decision.ts'
import type { StorageView } from '../../../../control/scheduler/framework/snapshot.ts'
import { podInfo } from '../../../../control/scheduler/model/node-info.ts'
import { maxListedImages } from '../../../../worker/node/listed-images.ts'
import { formatReference, parseReference } from '../../../../worker/oci/reference.ts'
import { belongsToNode } from './cut.ts'
import { type CheckedSite, type ClusterFacts, isReported } from './facts.ts'
import { type Finding, finding } from './finding.ts'

/** Pods with PVCs are reported before the scheduler sees them. */
const noStorage: StorageView = {
  claim: () => undefined,
  volume: () => undefined,
  volumes: () => [],
  storageClass: () => undefined,
  csiNode: () => undefined,
  isWaitedFor: () => false,
  capacities: () => undefined,
}

export function checkNodeFailure(site: CheckedSite, facts: ClusterFacts): Finding[] {
  const podsOn = (node: string): Pod[] => facts.pods.filter((pod) => pod.spec?.nodeName === node && !belongsToNode(pod))
  if (site.nodes.length === 1) {
    const hasPods = podsOn(site.nodes[0]!.name).some((pod) => isReported(facts, pod))
    return [finding('single-node', `site ${site.name}`, 'no neighbour can take over', hasPods ? 'problem' : 'note')]
  }
  const cluster = new SchedulerCache({
    labelsOfNamespace: (name) => facts.namespaces.get(name)?.metadata?.labels ?? {},
    budgets: () => [],
    storage: noStorage,
  })
  for (const node of facts.nodes) cluster.setNode(node)
  for (const pod of facts.pods) cluster.setPod(pod)
  const findings: Finding[] = []
  for (const dead of site.nodes) {
    const neighbours = site.nodes.filter((node) => node !== dead && node.ready).map(({ name }) => name)
    const pods = podsOn(dead.name).sort((a, b) => podInfo(b).priority - podInfo(a).priority)
    const lack = failoverLack(dead.name, neighbours, facts)
    for (const pod of pods) cluster.deletePod(uidOf(pod))
    for (const pod of pods) {
      const obstacle = obstacleOf(pod, facts)
      const found = obstacle ? [obstacle] : [...delaysOf(pod, facts), ...place(pod, neighbours, cluster, facts)]
      if (lack && !obstacle) {
        const text = `it gets no fast failover from ${dead.name}, because ${lack}`
        found.push(finding('no-failover', workloadOf(pod, facts).subject, text))
      }
      if (isReported(facts, pod)) findings.push(...found)
    }
    for (const pod of pods) cluster.setPod(pod)
  }
  return [...new Map(findings.map((one) => [`${one.subject} ${one.text}`, one])).values()]
}

/** Why no neighbour would report this node as dead. */
function failoverLack(dead: string, neighbours: readonly string[], { nodes }: ClusterFacts): string | undefined {
  const nodeOf = (name: string) => nodes.find((node) => nameOf(node) === name) ?? {}
  const lackAt = (name: string) =>
    isEdgeNode(nodeOf(name)) && !isEdgeNode(nodeOf(dead))
      ? `${name} is an edge node`
      : lackText(nodeOf(name), 'failover')
  const ofNeighbours = neighbours.map(lackAt)
  return lackAt(dead) ?? (ofNeighbours.every(Boolean) ? ofNeighbours[0] : undefined)
}

function workloadOf(pod: Pod, { replicaSets }: ClusterFacts) {
  const owner = controllerOf(pod)
  const replicaSet = replicaSets.get(owner?.uid ?? '')
  const { kind = 'Pod', name = nameOf(pod) } = (replicaSet && controllerOf(replicaSet)) ?? owner ?? {}
  return {
    kind,
    subject: `${kind.toLowerCase()} ${namespaceOf(pod)}/${name}`,
    template: replicaSet?.spec?.template?.spec,
  }
}

/** Why fast failover leaves this pod alone. */
function obstacleOf(pod: Pod, facts: ClusterFacts): Finding | undefined {
  const { kind, subject, template } = workloadOf(pod, facts)
  const claims = claimNamesOf(pod)
  if (kind === 'StatefulSet')
    return finding('statefulset', subject, 'its pods are not replaced while their node is unreachable')
  if (claims.length > 0) return finding('pvc', subject, `it uses the PVC ${claims.join(', ')}`)
  if (kind !== 'Deployment') {
    return finding(
      'no-deployment',
      subject,
      'fast failover applies only to Deployments',
      kind === 'Job' ? 'note' : 'problem',
    )
  }
  if (template?.nodeName) return finding('no-matching-node', subject, 'its template sets nodeName')
  const tolerates = (effect: 'NoExecute' | 'NoSchedule'): boolean =>
    isTolerated({ key: 'node.kubernetes.io/unreachable', effect }, template?.tolerations)
  if (!tolerates('NoExecute') && !tolerates('NoSchedule')) return undefined
  return finding('toleration', subject, 'its pods stay on an unreachable node for as long as they tolerate that')
}

function delaysOf(pod: Pod, { namespaces, voters, isFailoverEnabled }: ClusterFacts): Finding[] {
  const subject = `namespace ${namespaceOf(pod)}`
  if (isAutonomous(namespaces.get(namespaceOf(pod)))) return []
  if (voters.join() === pod.spec?.nodeName) {
    return [finding('single-voter', subject, `no pod is replaced without ${voters[0]}, the only voter`)]
  }
  return isFailoverEnabled
    ? []
    : [finding('failover-disabled', subject, 'its pods are replaced only after about 6 minutes')]
}

/** Puts the pod on a neighbour that passes the scheduler's filters. */
function place(pod: Pod, neighbours: readonly string[], cluster: SchedulerCache, facts: ClusterFacts): Finding[] {
  const { subject } = workloadOf(pod, facts)
  const replacement = { ...pod, spec: { ...pod.spec!, nodeName: undefined } }
  const { filters } = prepareFilters(podInfo(replacement), cluster, ({ name }) => name !== 'DynamicResources')
  const results = neighbours.map((name) => ({ name, ...firstRejection(filters, cluster.node(name)!) }))
  const fitting = results.filter(({ rejection }) => !rejection).map(({ name }) => cluster.node(name)!)
  if (fitting.length === 0) {
    const code = results.some(({ plugin }) => plugin === 'NodeResourcesFit') ? 'no-room' : 'no-matching-node'
    const reasons = [...new Set(results.flatMap(({ rejection }) => rejection!.reasons))].join(', ') || 'none is ready'
    return [finding(code, subject, `no neighbour of ${pod.spec!.nodeName} can run it: ${reasons}`)]
  }
  cluster.assume(replacement, fitting.toSorted((a, b) => a.pods.size - b.pods.size)[0]!.name)
  return fitting.flatMap(({ node }) => missingImages(pod, node, subject))
}

function missingImages({ spec }: Pod, node: Node, subject: string): Finding[] {
  const listed = node.status?.images ?? []
  const present = new Set(listed.flatMap(({ names }) => names ?? []).map(qualified))
  const isComplete = listed.length < maxListedImages
  return [...(spec!.initContainers ?? []), ...spec!.containers].flatMap(({ image = '' }) => {
    if (present.has(qualified(image))) return []
    const text = `${nameOf(node)} ${isComplete ? 'does' : 'may'} not have the image ${image}`
    return finding('image-missing', subject, text, isComplete ? 'problem' : 'note')
  })
}

function qualified(image: string): string {
  const reference = parseReference(image)
  return reference ? formatReference(reference.digest ? { ...reference, tag: undefined } : reference) : image
}
