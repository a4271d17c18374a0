/** Whether a warning follows from unreachable nodes, by the causes that its kind declares. Pure. */
import type { Warning, WarningCause } from '../../../../framework/warning.ts'
import type { Cause } from './causes.ts'
import { causesOf, faultOf, namedNodes } from './declared.ts'
import type { Impact, NodeFact, Symptom } from './observation.ts'

/** The other nodes that may be unreachable, according to a warning. */
export function blamedNodes(warning: Warning): readonly string[] {
  return causesOf(warning).includes('named-node') ? namedNodes(warning) : []
}

/** Whether the workload or volume of a warning depends on the failed nodes in this way. */
export function isInImpact(declared: WarningCause, { code, subject, unserved }: Warning, impact: Impact): boolean {
  if (declared === 'pod-node' && unserved) return impact.facts.some((fact) => unserved.workloads.includes(fact.subject))
  if (declared === 'pod-node') return impact.facts.some((fact) => fact.code === code && fact.subject === subject)
  return impact.volumeWarnings.has(`${declared} ${subject}`)
}

export interface Circumstances {
  impact: Impact
  isRecovering: boolean
  /** Voters are among the failed nodes, and there is no quorum. */
  hasCostQuorum: boolean
  /** The failed nodes of all causes. */
  allFailed: readonly string[]
  members: readonly NodeFact[]
}

export function explains(cause: Cause, { warning, nodes: reporters }: Symptom, given: Circumstances): boolean {
  const { kind, failed, nodes } = cause
  const { impact, isRecovering, hasCostQuorum, allFailed, members } = given
  // A fault of a node that has returned does not end by waiting, unless it came from being offline.
  if (isRecovering && faultOf(warning) && !causesOf(warning).includes('offline')) return false
  const hasReturned = isRecovering && reporters.length > 0 && reporters.every((name) => nodes.includes(name))
  const sitesOf = (names: readonly string[]) =>
    members.flatMap(({ name, site }) => (site && names.includes(name) ? site : []))
  const hasNeighbourIn = (names: readonly string[]) => sitesOf(reporters).some((site) => sitesOf(names).includes(site))
  const applies = (declared: WarningCause): boolean => {
    switch (declared) {
      case 'named-node': {
        const named = namedNodes(warning)
        if (named.length === 0)
          return cause.code === 'site-cut-off' && cause.subject === (warning.aboutSite ?? warning.subject)
        if (hasReturned || (isRecovering && named.every((name) => nodes.includes(name)))) return true
        return named.some((name) => failed.includes(name)) && named.every((name) => allFailed.includes(name))
      }
      case 'neighbour':
        return hasNeighbourIn(failed)
      case 'any-node':
        return !isRecovering
      case 'no-quorum':
        // The neighbour's incident shows the takeover as a remedy, and the incident of a cut does not.
        if (cause.state === 'cut-off' && causesOf(warning).includes('neighbour') && hasNeighbourIn(allFailed))
          return false
        return isRecovering ? hasReturned : hasCostQuorum
      case 'offline':
        return isRecovering ? hasReturned : kind === 'isolated'
      case 'return':
        return hasReturned
      default:
        return declared !== 'volume-disk' && isInImpact(declared, warning, impact)
    }
  }
  return causesOf(warning).some(applies)
}
