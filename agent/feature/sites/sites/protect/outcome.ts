/** What still stands between a namespace and its protection once its volumes have their replicas. Pure. */
import type { Finding, SiteReport } from '../check/finding.ts'
import { subjectOf } from '../check/prediction.ts'
import type { Protection } from './rpc.ts'

const passing: (Finding['code'] | undefined)[] = ['image-missing', 'no-replica', 'no-site-log', 'vote-unavailable']

export function remainderOf({ standby = [], predictions }: SiteReport): Pick<Protection, 'awaited' | 'unprotected'> {
  const awaited = standby.filter(({ code }) => passing.includes(code))
  // The standby's gaps tell a vote that will come from one that will not.
  const stopping = predictions
    .filter(
      ({ failure, outcome, unaffectedPods }) => failure === 'death' && outcome === 'stops' && unaffectedPods === 0,
    )
    .filter(({ kind, code }) => kind !== 'Job' && code !== 'no-third-vote' && !passing.includes(code))
    .map((one) => `${subjectOf(one)}: ${one.reason}`)
  const lasting = standby.filter((gap) => !awaited.includes(gap)).map(({ subject, text }) => `${subject}: ${text}`)
  return {
    awaited: awaited.slice(0, 1).map(({ text }) => `the standby (${text})`),
    unprotected: [...new Set([...stopping, ...lasting])],
  }
}
