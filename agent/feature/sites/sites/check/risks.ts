/** Turns the problems that `skein site check` finds into risks. Pure. */
import { protectLabel } from '../../../../../api/object/site.ts'
import { defineRisk, type RiskFindings } from '../../../../framework/warning.ts'
import type { Finding, SiteReport, StandbyGap } from './finding.ts'
import { subjectOf, type Workload } from './prediction.ts'

const findingsText = ([first, ...others]: Finding[]): string =>
  `${first!.subject}: ${first!.text}${others.length > 0 ? ` (and ${others.length} more)` : ''}`

export const standbyGap = defineRisk(
  {
    code: 'standby-gap',
    summary:
      "The site's other servers could not take over a server's protected namespaces now, so it is not safe to reboot that server.",
    remedy: 'Keep the server running until the others are ready. See skein site check.',
  },
  (subject: string, gaps: StandbyGap[]) => {
    const { node, code, remedy } = gaps[0]!
    return {
      subject,
      aboutNodes: [node],
      text: `it is not safe to stop or reboot ${node}: ${findingsText(gaps)}`,
      remedy: code === 'not-ready' ? undefined : remedy,
    }
  },
)

export const protectionUnmet = defineRisk(
  {
    code: 'protection-unmet',
    summary: 'A site with a protected namespace would not fully survive a lost connection or a dead server.',
    remedy: 'Run skein site check, and correct the problems that it lists.',
  },
  (subject: string, failure: string, findings: Finding[]) => ({
    subject,
    object: findings[0]!.subject,
    text: `if ${failure}: ${findingsText(findings)}`,
    remedy: findings[0]!.remedy,
  }),
)

export const singleVoter = defineRisk(
  {
    code: 'single-voter',
    summary: 'The cluster has several full peers, but only one of them votes.',
    remedy: 'Run three voters, or give two servers a witness with skein witness set.',
  },
  (node: string) => ({ text: `if ${node} fails, the cluster has no quorum, because that node is the only voter` }),
)

const aboutWorkload = ({ kind, namespace, name }: Workload) => ({
  subject: `${namespace}/${kind.toLowerCase()}/${name}`,
  object: `${namespace}/${name}`,
})

export const composeRemedy = (namespace: string): string =>
  `a Compose project stays on its server, so deploy it with manifests, or accept that with kubectl label namespace ${namespace} ${protectLabel}=false`

export const dataOnOneServer = defineRisk(
  {
    code: 'data-on-one-server',
    summary: "A workload's volume does not fail over, although its site has a second server.",
    remedy: 'Run skein volumes convert --all. For a copied volume, run skein protect NAMESPACE.',
  },
  (workload: Workload, node: string, pvc: string, kind: 'compose' | 'default-folder' | 'folder' | 'other') => ({
    ...aboutWorkload(workload),
    text: `if ${node} dies, the ${subjectOf(workload)} stops, because its PVC ${pvc} does not fail over`,
    remedy:
      kind === 'compose'
        ? composeRemedy(workload.namespace)
        : kind === 'default-folder'
          ? 'run skein volumes convert --all'
          : kind === 'folder'
            ? `run skein volumes convert ${workload.namespace}/${pvc}`
            : `run skein protect ${workload.namespace}`,
  }),
)

export const replicasOnOneServer = defineRisk(
  {
    code: 'replicas-on-one-server',
    summary: 'All replicas of a workload run on one server, although its site has a second one.',
    remedy:
      'Delete one of the pods, so that it is scheduled again. If it returns to the same server, check its topologySpreadConstraints, affinity and volumes.',
  },
  (workload: Workload, node: string, count: number) => ({
    ...aboutWorkload(workload),
    text: `if ${node} dies, the ${subjectOf(workload)} is down, because all its ${count} pods run there`,
  }),
)

export const zoneLoss = defineRisk(
  {
    code: 'zone-loss',
    summary:
      'The loss of one zone would stop API writes, the failover of volumes, or a workload whose data is only there.',
    remedy: 'Put servers into three zones, with at most half of them in each, and protect the namespaces.',
  },
  (zone: string, what: string, consequence: string, remedy: string) => ({
    subject: `${zone}/${what}`,
    text: `if the zone ${zone} fails, ${consequence}`,
    remedy,
  }),
)

/** @param isComplete whether all servers are ready. Otherwise the findings would advise changes that the server's return makes needless. */
export function siteRisks(report: SiteReport, isComplete: boolean): RiskFindings['risks'] {
  const { site, cut, nodeFailure, nodeFailureDuringCut, standby = [] } = report
  const gaps = [...Map.groupBy(standby, ({ node, code }) => `${node}/${code}`)].map(([subject, own]) => ({
    ...standbyGap(subject, own),
    repeats: { code: 'standby-not-ready', subject: '', node: own[0]!.node },
  }))
  if (!isComplete) return gaps
  const lacksVote = standby.some(({ code }) => code === 'vote-unavailable' || code === 'no-third-vote')
  const isListed = ({ code, subject }: Finding): boolean =>
    (lacksVote && code === 'no-third-vote') || standby.some((gap) => gap.code === code && gap.subject === subject)
  const problems = [
    ...nodeFailure.map((one) => ({ ...one, failure: `a server of ${site} dies` })),
    ...cut.map((one) => ({ ...one, failure: `${site} is cut off` })),
    ...nodeFailureDuringCut.map((one) => ({ ...one, failure: `a server dies while ${site} is cut off` })),
  ]
    .filter((one) => one.severity === 'problem' && one.code !== 'not-ready' && !isListed(one))
    // The warning volume-not-mirrored names the cause.
    .filter(({ code }) => code !== 'no-mirror')
  // Accepting one workload's unreplicated data must not hide another's.
  const groupOf = ({ code, subject }: Finding): string =>
    [site, code, ...(code === 'pvc' ? subject.split(' ') : [])].join('/')
  const unmet = [...Map.groupBy(problems, groupOf)].map(([subject, own]) => {
    const risk = protectionUnmet(subject, own[0]!.failure, own)
    return own[0]!.code === 'pvc'
      ? { ...risk, repeats: { code: 'pvc-unprotected', subject: risk.namespace ?? '' } }
      : risk
  })
  return [...gaps, ...unmet]
}
