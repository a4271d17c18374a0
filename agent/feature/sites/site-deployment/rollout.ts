/** Decides which site is updated next. Pure. */
import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import { conditionOf, isComplete } from '../../../control/controller/deployment/status.ts'
import { hashAnnotation } from './render.ts'
import type { SiteDeploymentSpec, SiteDeploymentStatus, SiteProgress } from './shared/kind.ts'

export interface SiteTarget {
  site: string
  /** One of its nodes is Ready. */
  isOnline: boolean
  wanted: Deployment
  current?: Deployment
  /** Why its Deployment cannot be written. */
  obstacle?: string
  /** Its entry in the last status. */
  reported?: SiteProgress
}

export interface RolloutPlan {
  /** The sites whose Deployment is created or updated now. */
  writes: SiteTarget[]
  status: SiteDeploymentStatus
}

type Summary = Pick<SiteDeploymentStatus, 'phase' | 'message'>

export function planRollout(spec: SiteDeploymentSpec, unordered: readonly SiteTarget[]): RolloutPlan {
  const targets = inOrder(spec.firstSites ?? [], unordered)
  const sites = targets.map(progressOf)
  const failure = failureOf(targets, sites)
  const waiting = targets.filter((_, at) => sites[at]!.phase === 'Waiting')
  // A site that has nothing to lose need not wait: it has no Deployment, or its last rollout has not succeeded.
  const urgent = waiting.filter(({ current }) => current === undefined || !hasRolledOut(current))
  const isBlocked = failure !== undefined || sites.some(({ phase }) => phase === 'Updating')
  const writes = spec.paused ? [] : urgent.length > 0 || isBlocked ? urgent : waiting.slice(0, 1)
  const readySites = sites.filter(({ phase }) => phase === 'Ready').length
  const summary: Summary = failure ? { phase: 'Failed', message: failure } : summaryOf(spec, sites)
  return { writes, status: { ...summary, selectedSites: sites.length, readySites, sites } }
}

function inOrder(first: readonly string[], targets: readonly SiteTarget[]): SiteTarget[] {
  const rank = ({ site }: SiteTarget): number => (first.includes(site) ? first.indexOf(site) : first.length)
  return targets.toSorted((a, b) => rank(a) - rank(b) || (a.site < b.site ? -1 : 1))
}

function progressOf({ site, isOnline, wanted, current, obstacle, reported }: SiteTarget): SiteProgress {
  const updated = current?.metadata?.annotations?.[hashAnnotation] === wanted.metadata!.annotations![hashAnnotation]
  // Switching a failed site off must not send the same version to the next site.
  if (!isOnline && updated && reported?.updated && reported.phase === 'Failed') return reported
  if (!isOnline) return { site, phase: 'Offline', updated }
  if (obstacle !== undefined) return { site, phase: 'Failed', updated, message: obstacle }
  if (current === undefined || !updated) return { site, phase: 'Waiting', updated }
  if (isComplete(current, current.status ?? {})) return { site, phase: 'Ready', updated }
  const failed = current.status?.conditions?.find(
    ({ type, status }) =>
      (type === 'ReplicaFailure' && status === 'True') || (type === 'Progressing' && status === 'False'),
  )
  if (failed && isObserved(current)) return { site, phase: 'Failed', updated, message: failed.message }
  return { site, phase: 'Updating', updated }
}

function isObserved({ metadata, status }: Deployment): boolean {
  return (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0)
}

/** Its last rollout succeeded, even if pods have failed since. */
function hasRolledOut(deployment: Deployment): boolean {
  const { reason = 'NewReplicaSetAvailable' } = conditionOf(deployment.status?.conditions, 'Progressing') ?? {}
  return reason === 'NewReplicaSetAvailable' || reason === 'DeploymentPaused'
}

function failureOf(targets: readonly SiteTarget[], sites: readonly SiteProgress[]): string | undefined {
  const failed = sites.find(({ phase }) => phase === 'Failed')
  if (failed) return `the rollout failed in site ${failed.site}: ${failed.message}`
  // One lost line is chance. Two, with no success anywhere, may be caused by the new version.
  const lost = sites.filter(
    ({ phase, updated }, at) => phase === 'Offline' && updated && !hasRolledOut(targets[at]!.current!),
  )
  if (lost.length < 2 || sites.some(({ phase }) => phase === 'Ready')) return undefined
  return `these sites went offline while they were updated: ${namesOf(lost)}`
}

function summaryOf({ paused }: SiteDeploymentSpec, sites: readonly SiteProgress[]): Summary {
  const { Updating = [], Waiting = [], Offline = [] } = Object.groupBy(sites, ({ phase }) => phase)
  if (paused) return { phase: 'Paused', message: 'spec.paused is set' }
  if (sites.length === 0) return { phase: 'WaitingForSites', message: 'no site matches spec.siteSelector' }
  const [busy] = [...Updating, ...Waiting]
  if (busy) return { phase: 'Progressing', message: `waiting for the pods in site ${busy.site}` }
  if (Offline.length > 0) return { phase: 'WaitingForSites', message: `offline: ${namesOf(Offline)}` }
  return { phase: 'Complete', message: 'all sites are ready' }
}

function namesOf(sites: readonly SiteProgress[]): string {
  return sites.map(({ site }) => site).join(', ')
}
