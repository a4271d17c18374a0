/** Whether and where the volumes of one pod fail over. They all go to the same node, or none does. */

import {
  acceptsLoss,
  modeOf,
  type ReplicatedVolume,
  siteOwnerOf,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import { fencedAfterVerdictMs } from '../../../../control/object/failover-timing.ts'
import type { Place } from '../shared/place.ts'
import type { Loss } from '../shared/promotion.ts'
import { choose } from './choice.ts'
import type { HolderReport } from './holder-report.ts'
import { inventoryOf } from './inventory.ts'
import {
  allowedLossSeconds,
  deadForMs,
  lastDeliveryMs,
  lostPeriod,
  possibleLossSeconds,
  type Wait,
  waitsFor,
} from './loss.ts'
import { withLoss } from './loss-record.ts'
import { areNeighbours, type NodeFacts, type Nodes } from './node-facts.ts'
import { lossOf, promote } from './promote.ts'

/** Counted from the verdict `dead`. Failover of a `copied` volume loses data, so a short outage is waited out. */
export const copiedFailoverDelayMs = 45_000

export interface Member extends Pick<ReplicatedVolume, 'metadata' | 'spec' | 'status'> {
  /** Of the holders that answered. */
  reports: readonly HolderReport[]
}

type Promoted = { state: VolumeState; loss: Loss }

/** `promoted` is in the order of the members. */
export type SetPromotion = { to: string; promoted: Promoted[] } | { refusal: string }

/** Whether the site's log accepts a promotion only once the primary is fenced, or by force. */
export const awaitsFence = (member: Omit<Member, 'reports'>): boolean =>
  modeOf(member) === 'copied' && siteOwnerOf(member) !== undefined

/** Why only a person may promote another holder of the volume. */
export interface Hold {
  code: 'manual' | 'no-mirror'
  reason: string
}

/**
 * The out-of-service taint says that the primary is off, so it starts a failover that is otherwise manual. It accepts no loss,
 * because remediation tools set it too.
 */
export function holdOn(volume: Omit<Member, 'reports'>, isOutOfService = false): Hold | undefined {
  const { spec, status } = volume
  const { flushed, shutdownOf } = status.handover ?? {}
  const isLossless = flushed || modeOf(volume) === 'mirrored'
  if (spec.policy.failover === 'manual')
    return (isLossless && isOutOfService) || (flushed && shutdownOf)
      ? undefined
      : { code: 'manual', reason: 'failover is manual' }
  if (isLossless || acceptsLoss(spec)) return undefined
  return {
    code: 'no-mirror',
    reason: `the PVC ${spec.claim.name} has no mirror, and a copy may lack acknowledged writes`,
  }
}

/** Whether the mirror is current, but needs a person because it has allowed the primary to continue alone. */
export const hasWaivedFailover = ({ status }: Pick<Member, 'status'>, reports: readonly HolderReport[]): boolean =>
  reports.some((report) => report.node === status.mirror?.peer && 'isWaived' in lossOf(status, report)!)

export const holdOnSet = (set: readonly Omit<Member, 'reports'>[], { health }: NodeFacts): Hold | undefined =>
  set.map((member) => holdOn(member, health === 'out-of-service')).find(Boolean)

/** Milliseconds until automatic failover is due. Undefined if waiting alone will not make it due. */
export function failoverDueInMs(set: readonly Omit<Member, 'reports'>[], primary: NodeFacts): number | undefined {
  if (holdOnSet(set, primary)) return undefined
  if (primary.health === 'out-of-service') return 0
  if (primary.health !== 'dead') return undefined
  if (primary.fence === 'complete') return 0
  const delayMs = set.every(siteOwnerOf) ? fencedAfterVerdictMs : copiedFailoverDelayMs
  return set.every((member) => modeOf(member) === 'mirrored') ? 0 : Math.max(0, delayMs - deadForMs(primary))
}

export interface FailoverOptions {
  /** Where other volumes of the pod have gone already. */
  to?: string | undefined
  /** The volumes of other pods that fail over in the same commit. */
  others?: readonly Member[]
  /** Why the pods cannot start on this node. Only a promotion with loss asks. An uncertain obstacle only delays it. */
  obstacleOn?(node: string): { reason: string; isCertain: boolean } | undefined
}

/** Nothing may be promoted while there are `waits`. */
export type Failover = (Extract<SetPromotion, { to: string }> & { waits: Wait[] }) | { refusal: string }

/** Automatic failover of volumes that have the same primary. Undefined while it is not due. */
export function failOver(
  set: readonly Member[],
  nodes: Nodes,
  nowMs: number,
  { to, others = [], obstacleOn }: FailoverOptions = {},
): Failover | undefined {
  const primary = nodes.get(set[0]?.status.primary ?? '')
  if (!primary || failoverDueInMs(set, primary) !== 0) return undefined
  const lossOn = (node: string, member: Member): number | undefined =>
    possibleLossSeconds(member, reportOf(member, node), nodes, nowMs, lastDeliveryMs(others, node))
  const objection: Objection = (member, node, loss) => {
    if (node.health !== 'ready') return `${node.name} is not ready`
    if (loss.kind !== 'nothing' && !acceptsLoss(member.spec)) return `${node.name} may lack acknowledged writes`
    const obstacle = loss.kind === 'nothing' ? undefined : obstacleOn?.(node.name)
    if (obstacle?.isCertain) return obstacle.reason
    const inventory = inventoryFor(member)
    const place = inventory.find((one) => one.node === node.name && isHolder(one))
    if (place) place.lossSeconds = lossOn(node.name, member)
    const { maxLossSeconds } = member.spec.policy
    const allowed = allowedLossSeconds(member, reportOf(member, node.name))
    if ('use' in choose(inventory, { accepts: (one) => one === place, allowedLossSeconds: allowed })) return undefined
    if (place?.state === 'damaged') return `the copy on ${node.name} is damaged`
    const period = place?.lossSeconds === undefined ? 'an unknown period' : `${Math.ceil(place.lossSeconds)} s`
    return `the copy on ${node.name} may lack ${period} of writes, and maxLoss is ${maxLossSeconds} s`
  }
  const result = promoteSet(set, nodes, { to, objection })
  if ('refusal' in result) return result
  const waits: Wait[] = []
  const promoted = result.promoted.map(({ state, loss }, index) => {
    if (loss.kind !== 'since-copy') return { state, loss }
    const member = set[index]!
    const copy = reportOf(member, result.to)
    const seconds = lossOn(result.to, member)
    waits.push(...waitsFor(member, copy, primary, seconds ?? Infinity, obstacleOn?.(result.to)?.reason))
    return recordLoss(member, { state, loss }, primary, nowMs, seconds)
  })
  return { to: result.to, promoted, waits }
}

/** @param seconds See `possibleLossSeconds`. */
export function recordLoss(
  member: Member,
  { state, loss }: Promoted,
  primary: NodeFacts | undefined,
  nowMs: number,
  seconds: number | undefined,
): Promoted {
  if (loss.kind === 'nothing') return { state, loss }
  const period = lostPeriod(member, reportOf(member, state.primary), primary, nowMs, seconds)
  const lost = { from: member.status.primary, ...period }
  if (loss.kind !== 'since-copy') return { state: withLoss(state, lost), loss }
  return { state: withLoss(state, { ...lost, seconds }), loss: { ...loss, lagSeconds: seconds, since: period.since } }
}

export const reportOf = ({ reports }: Member, node: string): HolderReport => reports.find((one) => one.node === node)!

const isHolder = ({ kind }: Place): boolean => kind === 'copy' || kind === 'mirror'

/** The primary counts as absent even if it responds, because it is not asked to hand its data over. */
function inventoryFor({ status: state, reports }: Member): Place[] {
  const others = reports.filter(({ node }) => node !== state.primary)
  return inventoryOf({
    volume: reports[0]?.volume ?? '',
    state,
    reports: others,
    isAwaited: (node) => node === state.primary,
  })
}

type Objection = (member: Member, node: NodeFacts, loss: Loss) => string | undefined

export interface SetOptions {
  /** By default the node with the newest data, and among equals a neighbour of the primary. */
  to?: string | undefined
  isForced?: boolean | undefined
  /** The primary is known not to write, so it needs no fencing. */
  isStopped?: boolean | undefined
  objection?: Objection
}

export function promoteSet(set: readonly Member[], nodes: Nodes, options: SetOptions = {}): SetPromotion {
  const from = set[0]?.status.primary ?? ''
  const primary = nodes.get(from)
  // Its copy may be the newest, and it is about to correct the Volume.
  const ahead = set.flatMap(({ status, reports }) => reports.filter(({ epoch }) => epoch > status.epoch))[0]
  if (ahead) return { refusal: `${ahead.node} has a later epoch than the cluster; try again shortly` }
  const answered = set.flatMap(({ reports }) => reports.map(({ node }) => node)).filter((node) => node !== from)
  const refusals: string[] = []
  const isStopped = options.isStopped || primary?.health === 'out-of-service'
  const possible = (options.to ? [options.to] : [...new Set(answered)].sort()).flatMap((name) => {
    const node = nodes.get(name)
    const result = node ? promoteAllTo(node, set, { ...options, isStopped }) : { refusal: `there is no node ${name}` }
    if ('refusal' in result) refusals.push(result.refusal)
    return node && 'to' in result ? [{ node, result }] : []
  })
  const rankOf = ({ node, result }: (typeof possible)[number]) =>
    4 * Number(result.promoted.some(({ loss }) => loss.kind !== 'nothing')) +
    2 * Number(!(primary && areNeighbours(primary, node))) +
    Number(node.isCordoned)
  const inventory = set[0] ? inventoryFor(set[0]).filter(isHolder) : []
  const places = possible
    .sort((one, other) => rankOf(one) - rankOf(other))
    .flatMap(({ node }) => inventory.filter((place) => place.node === node.name))
  const choice = choose(places, { accepts: () => true, allowedLossSeconds: 'any' })
  const best = possible.find(({ node }) => 'use' in choice && choice.use.node === node.name) ?? possible[0]
  return best?.result ?? { refusal: refusals.join('; ') || `its primary is ${from}, and no node with a copy answers` }
}

function promoteAllTo(
  node: NodeFacts,
  set: readonly Member[],
  { isForced, isStopped, objection }: SetOptions,
): SetPromotion {
  const promoted = []
  for (const member of set) {
    const about = set.length > 1 ? `PVC ${member.spec.claim.name}: ` : ''
    const site = siteOwnerOf(member)?.site
    if (site !== undefined && node.site !== site)
      return {
        refusal: `${about}${node.name} is outside site ${site}; if that site is gone, run skein site lost ${site} first`,
      }
    const report = member.reports.find((each) => each.node === node.name)
    if (!report) return { refusal: `${about}${node.name} has no copy or does not answer` }
    const result = promote(member.status, modeOf(member), report, isForced)
    if ('refusal' in result) return { refusal: about + result.refusal }
    const refusal = objection?.(member, node, result.loss)
    if (refusal) return { refusal: about + refusal }
    if (awaitsFence(member) && (isForced || isStopped))
      result.state.promotion = { from: member.status.primary, forced: true }
    promoted.push(result)
  }
  return { to: node.name, promoted }
}
