/** Decides which sites of a SiteDeployment or SiteStack are updated next. Pure. */
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { isFinished } from '../../../control/object/pod.ts'
import { inOrder, type SiteDeploymentStatus, type SiteProgress } from './shared/kind.ts'
import type { SiteStackSpec } from './shared/stack.ts'

type RolloutSpec = Pick<SiteStackSpec, 'firstSites' | 'paused' | 'maxWaveSize'>

export interface SiteTarget {
  site: string
  /** One of its nodes is Ready. */
  isOnline: boolean
  namespace?: string
  /** It has been given the current version. */
  updated: boolean
  /** Its last rollout has not succeeded. */
  isUnproven: boolean
  /** Of the version that it has. */
  health: Pick<SiteProgress, 'phase' | 'message'>
  /** Why it cannot be given the current version. */
  obstacle?: string
  /** Its entry in the last status. */
  reported?: SiteProgress
}

export interface RolloutPlan<T> {
  /** The sites that get the current version now. */
  writes: T[]
  status: SiteDeploymentStatus
}

type Summary = Pick<SiteDeploymentStatus, 'phase' | 'message'>

export function planRollout<T extends SiteTarget>(spec: RolloutSpec, unordered: readonly T[]): RolloutPlan<T> {
  const targets = inOrder(spec.firstSites ?? [], unordered)
  const sites = targets.map(progressOf)
  const failure = failureOf(targets, sites)
  const waiting = targets.filter((_, at) => sites[at]!.phase === 'Waiting')
  // A site that has nothing to lose need not wait.
  const urgent = waiting.filter(({ isUnproven }) => isUnproven)
  const isBlocked = failure !== undefined || sites.some(({ phase }) => phase === 'Updating')
  const readySites = sites.filter(({ phase }) => phase === 'Ready').length
  const provenSites = readySites + sites.filter(({ phase }) => phase === 'Drifted').length
  const writes = spec.paused ? [] : urgent.length > 0 || isBlocked ? urgent : nextWave(spec, waiting, provenSites)
  const summary: Summary = failure ? { phase: 'Failed', message: failure } : summaryOf(spec, sites)
  return { writes, status: { ...summary, selectedSites: sites.length, readySites, sites } }
}

/** A wave is never larger than the number of sites in which the version works. Each of `firstSites` is its own wave. */
function nextWave<T extends SiteTarget>(
  { firstSites = [], maxWaveSize = 1 }: RolloutSpec,
  waiting: T[],
  readySites: number,
): T[] {
  const isSingle = readySites === 0 || waiting.some(({ site }) => firstSites.includes(site))
  return waiting.slice(0, isSingle ? 1 : Math.min(readySites, maxWaveSize))
}

function progressOf({ site, namespace, isOnline, updated, health, obstacle, reported }: SiteTarget): SiteProgress {
  // Switching a failed site off must not send the same version to the next site.
  if (!isOnline && updated && reported?.updated && reported.phase === 'Failed') return reported
  const { phase, message } = health
  const entry = { site, updated, ...(namespace && { namespace }) }
  if (!isOnline) return { ...entry, phase: 'Offline' }
  if (obstacle !== undefined) return { ...entry, phase: 'Failed', message: obstacle }
  return updated ? { ...entry, phase, ...(message && { message }) } : { ...entry, phase: 'Waiting' }
}

/** The entry of a site that a SiteStack no longer selects. */
export function stopProgress(site: string, namespace: string, pods: readonly Pod[]): SiteProgress {
  const pod = pods.find((one) => !isFinished(one))
  const message = pod
    ? `the pod ${nameOf(pod)} has not stopped`
    : `its data is kept until you run kubectl delete namespace ${namespace}`
  return { site, namespace, phase: pod ? 'Stopping' : 'Stopped', updated: false, message }
}

function failureOf(targets: readonly SiteTarget[], sites: readonly SiteProgress[]): string | undefined {
  const failed = sites.find(({ phase }) => phase === 'Failed')
  if (failed) return `the rollout failed in site ${failed.site}: ${failed.message}`
  // One lost line is chance. Two, with no success anywhere, may be caused by the new version.
  const lost = sites.filter(({ phase, updated }, at) => phase === 'Offline' && updated && targets[at]!.isUnproven)
  if (lost.length < 2 || sites.some(({ phase }) => phase === 'Ready')) return undefined
  return `these sites were cut off while they were updated: ${namesOf(lost)}`
}

function summaryOf({ paused }: RolloutSpec, sites: readonly SiteProgress[]): Summary {
  const { Updating = [], Waiting = [], Offline = [], Drifted = [] } = Object.groupBy(sites, ({ phase }) => phase)
  if (paused) return { phase: 'Paused', message: 'spec.paused is set' }
  if (sites.length === 0) return { phase: 'WaitingForSites', message: 'no site matches spec.siteSelector' }
  const [busy] = [...Updating, ...Waiting]
  if (busy) return { phase: 'Progressing', message: `waiting for the pods in site ${busy.site}` }
  if (Drifted.length > 0) return { phase: 'Drifted', message: `site ${Drifted[0]!.site}: ${Drifted[0]!.message}` }
  if (Offline.length > 0) return { phase: 'WaitingForSites', message: `cut off: ${namesOf(Offline)}` }
  return { phase: 'Complete', message: 'all sites are ready' }
}

function namesOf(sites: readonly SiteProgress[]): string {
  return sites.map(({ site }) => site).join(', ')
}
