/** Predicts each failure of a site for each of its workloads, and derives the findings from that. Pure. */
import { boundSiteOf } from '../../../../../api/object/site.ts'
import { checkAddresses } from './addresses.ts'
import { checkCut } from './cut.ts'
import { type CheckedSite, type ClusterFacts, isReported } from './facts.ts'
import { type Finding, finding, type SiteReport } from './finding.ts'
import { type Failure, type Prediction, subjectOf, worst } from './prediction.ts'
import { type Result, resultsOf } from './results.ts'
import { Scenario, serversOf, thirdVoteOf } from './scenario.ts'
import { standbyGaps } from './standby.ts'

export function checkSite(site: CheckedSite, facts: ClusterFacts): SiteReport {
  const deaths = (failure: Failure['failure']): Failure[] => site.nodes.map(({ name }) => ({ failure, node: name }))
  const failures: Failure[] = [{ failure: 'cut' }, ...deaths('death'), ...deaths('death-during-cut')]
  const scenarios = site.nodes.length === 0 ? [] : failures.map((failure) => new Scenario(site.name, failure, facts))
  const results = resultsOf(site.name, scenarios, facts).filter(({ workload }) =>
    isReported(facts, { metadata: workload }),
  )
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
    standby: standbyGaps(site.name, facts),
    thirdVote: thirdVoteOf(site.name, facts),
  }
}

const aboutNamespace: Finding['code'][] = ['single-voter', 'failover-disabled', 'not-autonomous', 'no-autonomy']

function findingsOf({ workload, outcome: { code, reason = '', remedy }, images = [] }: Result): Finding[] {
  if (!code || code === 'image-missing') return images
  const subject = aboutNamespace.includes(code) ? `namespace ${workload.namespace}` : subjectOf(workload)
  const found = finding(code, subject, reason, workload.kind === 'Job' ? 'note' : 'problem')
  return [{ ...found, remedy: remedy ?? found.remedy }, ...images]
}

function missingLog(site: string, facts: ClusterFacts): Finding[] {
  const isNeeded = facts.namespaces
    .entries()
    .some(([namespace, object]) => boundSiteOf(object) === site && isReported(facts, { metadata: { namespace } }))
  if (!isNeeded || facts.siteLogs.has(site) || serversOf(site, facts).length === 0) return []
  return [finding('no-site-log', `site ${site}`, 'its own quorum has not formed yet, is lost, or is unreachable')]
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
