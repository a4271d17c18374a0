/** What a failure does to each pod and CronJob of a site. Pure. */

import { boundSiteOf, siteOf } from '../../../../../api/object/site.ts'
import type { CronJob } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isEligibleNode } from '../../../../control/object/eligible-node.ts'
import { nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import type { SchedulerCache } from '../../../../control/scheduler/cache.ts'
import { podInfo } from '../../../../control/scheduler/model/node-info.ts'
import { listsAllImages, placePod, schedulerCache, unlistedImages } from '../../../data/volumes/index.ts'
import { belongsToNode } from './cut.ts'
import { type ClusterFacts, nodeNamed, workloadOf } from './facts.ts'
import { type Finding, missingImage } from './finding.ts'
import { type Failure, type Outcome, stops, subjectOf, type Workload, worst } from './prediction.ts'
import { isReady } from './readiness.ts'
import { replacementOf } from './replacement.ts'
import type { Scenario } from './scenario.ts'
import { shareOutcomes, withoutShares } from './shared-volumes.ts'
import { cronJobOutcome, cronJobsOf, leaseObstacle, podOf, survivorOutcome } from './survivors.ts'

/** Of one pod or CronJob in one failure. */
export interface Result {
  /** For a CronJob, the pod of its next Job. */
  pod: Pod
  workload: Workload
  failure: Failure
  outcome: Outcome
  /** The nodes on which the new pod may start. */
  targets?: Node[]
  images?: Finding[]
}

export function resultsOf(site: string, scenarios: readonly Scenario[], facts: ClusterFacts): Result[] {
  const names = facts.nodes.filter((node) => siteOf(node) === site).map(nameOf)
  const pods = facts.pods
    .filter((pod) => names.includes(pod.spec!.nodeName!) && !belongsToNode(pod))
    .sort((a, b) => podInfo(b).priority - podInfo(a).priority)
  const [cluster, cronJobs] = [schedulerCache(facts), cronJobsOf(site, facts)]
  return scenarios.flatMap((scenario) => {
    const { failure } = scenario
    const lost = pods.filter(({ spec }) => spec?.nodeName === failure.node)
    for (const pod of lost) cluster.deletePod(uidOf(pod))
    const ofPods = pods.map((pod) => {
      const own = podResult(pod, scenario, cluster)
      const outcome = worst([own.outcome, ...shareOutcomes(pod, scenario)])
      return { pod, workload: workloadOf(pod, facts), failure, ...own, outcome }
    })
    for (const pod of lost) cluster.setPod(pod)
    const ofCronJobs = cronJobs.map((one) => cronJobResult(one, scenario))
    return [...ofPods, ...ofCronJobs]
  })
}

function podResult(
  pod: Pod,
  scenario: Scenario,
  cluster: SchedulerCache,
): Pick<Result, 'outcome' | 'targets' | 'images'> {
  const { facts, failure } = scenario
  const { nodeName } = pod.spec!
  if (!isReady(nodeNamed(facts, nodeName)))
    return { outcome: { outcome: 'unknown', code: 'not-ready', reason: `its node ${nodeName} is not ready now` } }
  const lease = leaseObstacle(pod, scenario)
  if (nodeName !== failure.node) return { outcome: lease ?? survivorOutcome(pod, scenario) }
  const { candidates, ...outcome } = replacementOf(withoutShares(pod, facts), scenario)
  if (!candidates) return { outcome }
  const fitting = placePod(pod, candidates, cluster)
  if ('code' in fitting) {
    const cordoned = candidates.every(({ spec }) => spec?.unschedulable) ? candidates.map(nameOf) : []
    const reason = cordoned.map((name) => `${name} is cordoned`).join(', ') || fitting.reason
    const remedy = cordoned.length > 0 && { remedy: `Run kubectl uncordon ${cordoned.join(' ')}.` }
    return { outcome: { ...stops(fitting.code, `no neighbour of ${nodeName} can run it: ${reason}`), ...remedy } }
  }
  const images = fitting.flatMap((node) => missingImages(pod, node, subjectOf(workloadOf(pod, facts))))
  return { outcome: lease ?? imageDoubt(images, scenario) ?? outcome, targets: fitting, images }
}

function cronJobResult(cronJob: CronJob, scenario: Scenario): Result {
  const { facts, failure, survivors } = scenario
  const workload = { kind: 'CronJob', namespace: namespaceOf(cronJob), name: nameOf(cronJob) }
  const [pod, outcome] = [podOf(cronJob), cronJobOutcome(cronJob, scenario)]
  if (outcome.code || !boundSiteOf(facts.namespaces.get(workload.namespace))) return { pod, workload, failure, outcome }
  const targets = survivors.filter((node) => isEligibleNode(pod, node))
  const images = targets.flatMap((node) => missingImages(pod, node, subjectOf(workload)))
  return { pod, workload, failure, outcome: imageDoubt(images, scenario) ?? outcome, targets, images }
}

function missingImages(pod: Pod, node: Node, subject: string): Finding[] {
  const [verb, severity] = listsAllImages(node) ? (['does', 'problem'] as const) : (['may', 'note'] as const)
  return unlistedImages(pod, node).map((image) =>
    missingImage(subject, nameOf(node), image, `${nameOf(node)} ${verb} not have the image ${image}`, severity),
  )
}

/** The outcome is unknown, because a neighbour or a registry in the site may have the image. */
function imageDoubt([missing]: Finding[], { isCut }: Scenario): Outcome | undefined {
  return isCut && missing ? { outcome: 'unknown', code: 'image-missing', reason: missing.text } : undefined
}
