/** Predicts each failure of a site for each of its workloads, and derives the findings from that. Pure. */
import { boundSiteOf } from '../../../../../api/object/site.ts'
import type { CronJob } from '../../../../../api/schema/generated/types/batch-v1.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { isEligibleNode } from '../../../../control/object/eligible-node.ts'
import { nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import type { SchedulerCache } from '../../../../control/scheduler/cache.ts'
import { podInfo } from '../../../../control/scheduler/model/node-info.ts'
import { listsAllImages, placePod, schedulerCache, unlistedImages } from '../../../data/volumes/index.ts'
import { checkAddresses } from './addresses.ts'
import { belongsToNode, checkCut } from './cut.ts'
import { type CheckedSite, type ClusterFacts, isReported, nodeNamed, workloadOf } from './facts.ts'
import { type Finding, finding, type SiteReport } from './finding.ts'
import { type Failure, type Outcome, type Prediction, stops, subjectOf, type Workload, worst } from './prediction.ts'
import { isReady } from './readiness.ts'
import { replacementOf } from './replacement.ts'
import { Scenario, serversOf, thirdVoteOf } from './scenario.ts'
import { cronJobOutcome, cronJobsOf, leaseObstacle, podOf, survivorOutcome } from './survivors.ts'

/** Of one pod or CronJob in one failure. */
interface Result {
  workload: Workload
  failure: Failure
  outcome: Outcome
  images?: Finding[]
}

export function checkSite(site: CheckedSite, facts: ClusterFacts): SiteReport {
  const results = resultsOf(site, facts).filter(({ workload }) => isReported(facts, { metadata: workload }))
  const found = (kind: Failure['failure']): Finding[] =>
    results.filter(({ failure }) => failure.failure === kind).flatMap(findingsOf)
  const addresses = checkAddresses(site.name, facts)
  const cut = unique([...checkCut(site, facts), ...missingLog(site.name, facts), ...found('cut'), ...addresses.cut])
  const isAlone = site.nodes.length === 1
  const nodeFailure = isAlone
    ? [
        finding(
          'single-node',
          `site ${site.name}`,
          'no neighbour can take over',
          results.length > 0 ? 'problem' : 'note',
        ),
      ]
    : unique([...found('death'), ...addresses.nodeFailure])
  const isNew = ({ code, subject }: Finding): boolean =>
    ![...cut, ...nodeFailure].some((one) => one.code === code && one.subject === subject)
  const groups = Map.groupBy(results, ({ workload, failure }) => JSON.stringify([workload, failure]))
  return {
    site: site.name,
    cut,
    nodeFailure,
    nodeFailureDuringCut: isAlone ? [] : unique(found('death-during-cut')).filter(isNew),
    predictions: [...groups.values()].map(worstOf),
    thirdVote: thirdVoteOf(site.name, facts),
  }
}

function resultsOf(site: CheckedSite, facts: ClusterFacts): Result[] {
  const names = site.nodes.map(({ name }) => name)
  if (names.length === 0) return []
  const pods = facts.pods
    .filter((pod) => names.includes(pod.spec!.nodeName!) && !belongsToNode(pod))
    .sort((a, b) => podInfo(b).priority - podInfo(a).priority)
  const [cluster, cronJobs] = [schedulerCache(facts), cronJobsOf(site.name, facts)]
  const deaths = (failure: Failure['failure']): Failure[] => names.map((node) => ({ failure, node }))
  const failures: Failure[] = [{ failure: 'cut' }, ...deaths('death'), ...deaths('death-during-cut')]
  return failures.flatMap((failure) => {
    const scenario = new Scenario(site.name, failure, facts)
    const lost = pods.filter(({ spec }) => spec?.nodeName === failure.node)
    for (const pod of lost) cluster.deletePod(uidOf(pod))
    const ofPods = pods.map((pod) => ({
      workload: workloadOf(pod, facts),
      failure,
      ...podResult(pod, scenario, cluster),
    }))
    for (const pod of lost) cluster.setPod(pod)
    const ofCronJobs = cronJobs.map((one) => cronJobResult(one, scenario))
    return [...ofPods, ...ofCronJobs]
  })
}

function podResult(pod: Pod, scenario: Scenario, cluster: SchedulerCache): Pick<Result, 'outcome' | 'images'> {
  const { facts, failure } = scenario
  const { nodeName } = pod.spec!
  if (!isReady(nodeNamed(facts, nodeName)))
    return { outcome: { outcome: 'unknown', code: 'not-ready', reason: `its node ${nodeName} is not ready now` } }
  const lease = leaseObstacle(pod, scenario)
  if (nodeName !== failure.node) return { outcome: lease ?? survivorOutcome(pod, scenario) }
  const { candidates, ...outcome } = replacementOf(pod, scenario)
  if (!candidates) return { outcome }
  const fitting = placePod(pod, candidates, cluster)
  if ('code' in fitting)
    return { outcome: stops(fitting.code, `no neighbour of ${nodeName} can run it: ${fitting.reason}`) }
  const images = fitting.flatMap((node) => missingImages(pod, node, subjectOf(workloadOf(pod, facts))))
  return { outcome: lease ?? imageDoubt(images, scenario) ?? outcome, images }
}

function cronJobResult(cronJob: CronJob, scenario: Scenario): Result {
  const { facts, failure, survivors } = scenario
  const workload = { kind: 'CronJob', namespace: namespaceOf(cronJob), name: nameOf(cronJob) }
  const [pod, outcome] = [podOf(cronJob), cronJobOutcome(cronJob, scenario)]
  if (outcome.code || !boundSiteOf(facts.namespaces.get(workload.namespace))) return { workload, failure, outcome }
  const images = survivors
    .filter((node) => isEligibleNode(pod, node))
    .flatMap((node) => missingImages(pod, node, subjectOf(workload)))
  return { workload, failure, outcome: imageDoubt(images, scenario) ?? outcome, images }
}

function missingImages(pod: Pod, node: Node, subject: string): Finding[] {
  const [verb, severity] = listsAllImages(node) ? (['does', 'problem'] as const) : (['may', 'note'] as const)
  return unlistedImages(pod, node).map((image) =>
    finding('image-missing', subject, `${nameOf(node)} ${verb} not have the image ${image}`, severity),
  )
}

/** The outcome is unknown, because a neighbour or a registry in the site may have the image. */
function imageDoubt([missing]: Finding[], { isCut }: Scenario): Outcome | undefined {
  return isCut && missing ? { outcome: 'unknown', code: 'image-missing', reason: missing.text } : undefined
}

const aboutNamespace: Finding['code'][] = ['single-voter', 'failover-disabled', 'not-autonomous', 'no-autonomy']

function findingsOf({ workload, outcome: { code, reason = '' }, images = [] }: Result): Finding[] {
  if (!code || code === 'image-missing') return images
  const subject = aboutNamespace.includes(code) ? `namespace ${workload.namespace}` : subjectOf(workload)
  return [finding(code, subject, reason, workload.kind === 'Job' ? 'note' : 'problem'), ...images]
}

function missingLog(site: string, facts: ClusterFacts): Finding[] {
  const isNeeded = facts.namespaces
    .entries()
    .some(([namespace, object]) => boundSiteOf(object) === site && isReported(facts, { metadata: { namespace } }))
  if (!isNeeded || facts.siteLogs.has(site) || serversOf(site, facts).length === 0) return []
  return [finding('no-site-log', `site ${site}`, 'its site log has not started, has no quorum, or is unreachable')]
}

const unique = (findings: Finding[]): Finding[] => [
  ...new Map(findings.map((one) => [`${one.subject} ${one.text}`, one])).values(),
]

function worstOf(results: Result[]): Prediction {
  const outcomes = results.map(({ outcome }) => outcome)
  const { workload, failure } = results[0]!
  const unaffectedPods =
    workload.kind === 'CronJob' ? 0 : outcomes.filter(({ outcome }) => outcome === 'continues').length
  return { ...workload, ...failure, ...worst(outcomes), unaffectedPods }
}
