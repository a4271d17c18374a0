/** Promotes a copy when the primary is dead, and deletes the pods that any promotion has left behind. */

import {
  modeOf,
  type ReplicatedVolume,
  replicatedVolumes,
  siteOwnerOf,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import { nodes as nodesRef, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { creationTimeMs, failureTimeMs, isDeadOrFenced, verdictTimeMs } from '../../../../control/object/failed-over.ts'
import { fencedAfterMs, reactionMs, rebootWaitMs } from '../../../../control/object/failover-timing.ts'
import { fenceMarkOf } from '../../../../control/object/fencing.ts'
import { controllerOf, isDeleting, nameOf } from '../../../../control/object/meta.ts'
import { updateTogether } from '../../../../control/volume-state/client.ts'
import { awaitsFence, failOver, failoverDueInMs, holdOnSet, type Member } from '../decision/failover.ts'
import { isCurrentPeer } from '../decision/handover.ts'
import { namedNodes } from '../decision/inventory.ts'
import { deadForMs, type Wait } from '../decision/loss.ts'
import type { Nodes } from '../decision/node-facts.ts'
import { describeLoss } from '../decision/promote.ts'
import {
  groupOf,
  isInService,
  lacksFirstCopy,
  mayRunOn,
  obstaclesFor,
  type PodSet,
  startableSets,
} from './failover-group.ts'
import { askNodes, isPrimaryFenced } from './node-view.ts'
import { type VolumeView, writeState } from './volume-view.ts'

/** For each volume. Beyond it, main reports only the latest failovers of a cut. */
const maxUnreportedFailovers = 8

/** Whether the pod is on a former primary. Other pods on a wrong node are waiting for a handover. */
export function isLeftBehind({ spec, status }: Pod, { primary, promotion }: VolumeState): boolean {
  if (!spec?.nodeName || spec.nodeName === primary) return false
  return status?.phase === 'Running' || (spec.nodeName === promotion?.from && !promotion.podsDeleted)
}

/** `podsDeleted` may have been set for another store. A pod that is newer than the verdict has chosen the dead node itself. */
function isStranded({ context }: VolumeView, volume: ReplicatedVolume, pod: Pod): boolean {
  const [{ primary, promotion }, name] = [volume.status, pod.spec?.nodeName]
  const node = name && name !== primary && siteOwnerOf(volume) && context.informers.of(nodesRef).get(name)
  // A server that yields may have handed the volume over, without a runtime that could remove the pod.
  if (!node || (name !== promotion?.from && !fenceMarkOf(node))) return false
  return isDeadOrFenced(node) && creationTimeMs(pod) < (failureTimeMs(node) ?? 0)
}

/** A pod that reached its volumes only over the network. Without a site's log, nothing keeps a StatefulSet's pod from running twice. */
function isDeadClient(view: VolumeView, volume: ReplicatedVolume, pod: Pod, nodes: Nodes): boolean {
  const name = pod.spec?.nodeName ?? ''
  const kinds = siteOwnerOf(volume) ? ['ReplicaSet', 'StatefulSet'] : ['ReplicaSet']
  if (nodes.get(name)?.health !== 'dead' || !kinds.includes(controllerOf(pod)?.kind ?? '')) return false
  const failedMs = failureTimeMs(view.context.informers.of(nodesRef).get(name)!) ?? 0
  return creationTimeMs(pod) < failedMs && view.hasOnlyShares(pod)
}

export async function reconcileFailover(
  view: VolumeView,
  volume: ReplicatedVolume,
  writer: Writer,
): Promise<number | undefined> {
  const { status } = volume
  if (!isInService(view, volume)) return undefined
  const nodes = view.nodesFor([volume])
  const leftBehind = view.podsOf(volume).filter((pod) => isLeftBehind(pod, status) || isStranded(view, volume, pod))
  if (leftBehind.length > 0 && siteOwnerOf(volume)) {
    // By an outdated copy, the new primary's pod is left behind. The next copy queues the volume again.
    const current = await view.context.client.resource(replicatedVolumes).get(nameOf(volume))
    if (current.status.epoch !== status.epoch) return undefined
  }
  for (const pod of leftBehind) {
    // A StatefulSet waits until its pod is gone, which an absent node cannot confirm.
    if (nodes.get(pod.spec!.nodeName!)?.health !== 'ready') await writer.delete(pods, pod, { gracePeriodSeconds: 0 })
    else if (!isDeleting(pod)) await writer.delete(pods, pod)
  }
  for (const pod of volume.spec.share && volume.spec.policy.failover === 'auto' ? view.clientsOf(volume) : [])
    if (isDeadClient(view, volume, pod, nodes)) await writer.delete(pods, pod, { gracePeriodSeconds: 0 })
  if (status.promotion && !status.promotion.podsDeleted) {
    await writeState(writer, volume, { ...status, promotion: { ...status.promotion, podsDeleted: true } })
    return undefined
  }
  const { unreportedFailovers, ...reported } = status
  if (unreportedFailovers && !view.context.branch) {
    // An earlier release did not record what a copy had lost.
    const type = modeOf(volume) === 'mirrored' && !status.lostWrites ? 'Normal' : 'Warning'
    for (const message of unreportedFailovers) view.event(writer, volume, type, 'FailedOver', message)
    await writeState(writer, volume, reported)
    return undefined
  }
  return nodes.get(status.primary)?.health === 'ready' ? undefined : failOverGroup(view, volume, writer)
}

async function failOverGroup(view: VolumeView, volume: ReplicatedVolume, writer: Writer): Promise<number | undefined> {
  const from = volume.status.primary
  const group = groupOf(view, volume)
  const set = group.flatMap(({ volumes }) => volumes)
  const nodes = view.nodesFor(set)
  const primary = nodes.get(from)
  const isUnused = group[0]!.users.length === 0 && view.clientsOf(volume).length === 0
  // The first volume acts for its group. Without a pod there is no reason yet to give up the primary's last writes.
  if (nameOf(set[0]!) !== nameOf(volume) || (isUnused && primary?.health !== 'out-of-service')) return undefined
  const block = (why: string): void => {
    const message = `The primary ${from} is not ready, and ${why}. Bring the node back, or see what a promotion would lose with skein volumes promote`
    for (const member of set) view.event(writer, member, 'Warning', 'FailoverBlocked', message)
  }
  const dueInMs = primary && failoverDueInMs(set, primary)
  if (primary?.health === 'ready') return undefined
  if (primary?.health === 'away') {
    // Every failover passes through this state. A branch shows it by a verdict, and leaves the Ready condition as it was.
    const verdictAgeMs =
      view.context.clock.nowMs() - (verdictTimeMs(view.context.informers.of(nodesRef).get(from)!) ?? 0)
    const leftMs = reactionMs - Math.min(primary.forMs, Math.abs(verdictAgeMs))
    if (leftMs > 0) return leftMs
    block('no neighbour confirms that it is off (a neighbour that has just booted needs two minutes for that)')
  } else if (dueInMs === undefined) block((primary && holdOnSet(set, primary)?.reason) ?? 'its Node was deleted')
  if (!primary || dueInMs !== 0) return dueInMs
  const guarded = set.find(awaitsFence)
  if (guarded && primary.health === 'dead') {
    const isFenced = await isPrimaryFenced(view.context.siteLogs, guarded).catch(() => undefined)
    const overdueMs = (primary.deadForMs ?? primary.forMs) - fencedAfterMs
    if (isFenced === undefined) block('its site has no quorum (see skein site takeover)')
    else if (!isFenced && overdueMs > fencedAfterMs) block('its site has not made sure that it has stopped writing')
    if (!isFenced) return view.context.branch ? 1000 : Math.min(60_000, Math.max(1000, overdueMs / 4))
  }
  const outcome = await promoteGroup(view, startableSets(view, group), writer)
  if (typeof outcome !== 'string') return outcome
  block(outcome)
  // The requests may cross sites, so they become rarer as the outage goes on.
  return Math.max(2000, (primary.deadForMs ?? primary.forMs) / 4)
}

/** Returns why nothing was promoted, or for how long the primary is still awaited. */
async function promoteGroup(view: VolumeView, group: PodSet[], writer: Writer): Promise<string | number | undefined> {
  const { branch, clock, log, siteLogs } = view.context
  const from = group[0]!.volumes[0]!.status.primary
  const asked = await Promise.all(group.map((set) => askCandidates(view, set)))
  const changes: { next: ReplicatedVolume; message: string; isLossless: boolean }[] = []
  const waits: Wait[] = []
  for (const [index, { volumes, users, begun }] of group.entries()) {
    const about = group.length > 1 ? `the namespace's volumes wait for the PVC ${volumes[0]!.spec.claim.name}: ` : ''
    const members = asked[index]
    const outdated = volumes.find(({ status }) => status.mirror?.state === 'outdated')?.status.mirror
    if (!members && outdated)
      return `${about}the mirror on ${outdated.peer} is outdated, so it may lack acknowledged writes`
    if (!members) return `${about}no ready node both has a usable copy and may run the pod`
    if (lacksFirstCopy(members) && asked.some((set) => set && !lacksFirstCopy(set))) {
      // Not even a person can promote this set, so the others wait only for as long as a reboot may take.
      const ms = rebootWaitMs - deadForMs(view.nodesFor(volumes).get(from)!)
      if (ms > 0) waits.push({ ms, reason: `the PVC ${volumes[0]!.spec.claim.name} has no complete copy yet` })
      continue
    }
    const others = asked.flatMap((set) => (set !== members && set) || [])
    const options = { to: begun, others, obstacleOn: obstaclesFor(view, users) }
    // The nodes are read again, because the primary may have returned meanwhile.
    const result = failOver(members, view.nodesFor(volumes), clock.nowMs(), options)
    if (!result) return undefined
    if ('refusal' in result) return about + result.refusal
    waits.push(...result.waits)
    for (const [at, { state, loss }] of result.promoted.entries()) {
      const message = `${result.to} took over from ${from}: ${describeLoss(loss)}`
      changes.push({
        next: { ...volumes[at]!, status: branch ? withUnreported(state, message, clock.nowMs()) : state },
        message,
        isLossless: loss.kind === 'nothing',
      })
    }
  }
  const [wait] = waits.sort((one, other) => other.ms - one.ms)
  if (wait) {
    const message = `The failover waits up to ${rebootWaitMs / 60_000} minutes for ${from} to return, because ${wait.reason}. To accept the loss now, run skein volumes promote`
    for (const { next } of changes) view.event(writer, next, 'Warning', 'FailoverDelayed', message)
    // A takeover or a pulled image ends a wait early.
    return Math.min(wait.ms, 30_000)
  }
  await updateTogether(
    siteLogs,
    changes.map(({ next }) => next),
    (next) => writer.update(replicatedVolumes, next),
  )
  for (const { next, message, isLossless } of changes) {
    view.event(writer, next, isLossless ? 'Normal' : 'Warning', 'FailedOver', message)
    log.warn('a volume has failed over', { volume: nameOf(next), outcome: message })
  }
  return undefined
}

/** Undefined if no node could take the set. */
async function askCandidates(view: VolumeView, { volumes, users }: PodSet): Promise<Member[] | undefined> {
  const [nodes, first] = [view.nodesFor(volumes), volumes[0]!.status]
  const candidates = namedNodes(first).filter(
    (name) =>
      nodes.get(name)?.health === 'ready' &&
      volumes.every((one) => modeOf(one) === 'copied' || isCurrentPeer(one.status, name)) &&
      (nodes.get(first.primary)?.health === 'out-of-service' || users.every((pod) => mayRunOn(view, pod, name))),
  )
  if (candidates.length === 0) return undefined
  return Promise.all(volumes.map(async (one) => ({ ...one, reports: await askNodes(view.holders, candidates, one) })))
}

function withUnreported(state: VolumeState, message: string, nowMs: number): VolumeState {
  const dated = `At ${new Date(nowMs).toISOString().slice(0, 19)}Z, while the site was cut off, ${message}`
  return { ...state, unreportedFailovers: [...(state.unreportedFailovers ?? []), dated].slice(-maxUnreportedFailovers) }
}
