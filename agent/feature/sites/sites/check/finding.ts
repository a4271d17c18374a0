import type { ServerStatus } from '../../../../../api/object/health/server-state.ts'
import type { Prediction, ThirdVote } from './prediction.ts'
import { remedies } from './remedies.ts'

export interface Finding {
  code: keyof typeof remedies
  /** A note does not fail the check. */
  severity: 'problem' | 'note'
  subject: string
  text: string
  remedy: string
}

export function finding(
  code: Finding['code'],
  subject: string,
  text: string,
  severity: Finding['severity'] = 'problem',
): Finding {
  // The remedies with this placeholder are for `KIND NAMESPACE/NAME` or `namespace NAMESPACE`.
  const [, namespace = 'NAMESPACE'] = subject.split(/[ /]/)
  return { code, severity, subject, text, remedy: remedies[code].replace('NAMESPACE', namespace) }
}

export function missingImage(
  subject: string,
  node: string,
  image: string,
  text: string,
  severity?: Finding['severity'],
): Finding {
  const found = finding('image-missing', subject, text, severity)
  return { ...found, remedy: found.remedy.replace('IMAGE --node NODE', () => `${image} --node ${node}`) }
}

/** A reason why the other servers could not take over from `node` now. */
export interface StandbyGap extends Finding {
  node: string
  /** The site has no third vote even when everything works, so waiting does not help. */
  isPermanent?: boolean
}

export interface SiteReport {
  site: string
  /** What would not survive the loss of the site's connection. */
  cut: Finding[]
  /** What would not survive the death of one of its nodes. */
  nodeFailure: Finding[]
  /** What else would not survive a death during a cut. */
  nodeFailureDuringCut: Finding[]
  /** For each workload and failure. */
  predictions: Prediction[]
  /** Only for a site that has a site log and several servers. */
  thirdVote?: ThirdVote
  /** Empty if the standby is ready. Only for several servers with workloads in a bound namespace. */
  standby?: StandbyGap[]
  /** The present state, as in `skein health`. */
  status?: ServerStatus
  nodes?: { name: string; status?: ServerStatus }[]
}
