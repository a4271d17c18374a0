/** Promotes a copy when the primary is dead, and deletes the pods that any promotion has left behind. */

import { verdictOf } from '../../../../../api/object/site.ts'
import type { ReplicatedVolume, VolumeState } from '../../../../../api/object/volume-kind.ts'
import { replicatedVolumes, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import {
  nodes as nodesRef,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { creationTimeMs, verdictTimeMs } from '../../../../control/object/failed-over.ts'
import { fencedAfterMs } from '../../../../control/object/failover-timing.ts'
import { isDeleting, nameOf } from '../../../../control/object/meta.ts'
import { matchesNodeAffinity } from '../../../../control/object/node-selector.ts'
import { isOnNode } from '../../../../control/object/volume-match.ts'
import { awaitsFence, failOver, failoverDueInMs } from '../decision/failover.ts'
import { isCurrentPeer } from '../decision/handover.ts'
import { namedNodes } from '../decision/inventory.ts'
import { describeLoss } from '../decision/promote.ts'
import { askNodes, isPrimaryFenced } from './node-view.ts'
import { claimKeysOf, type VolumeView, writeState } from './volume-view.ts'

/** For each volume. Beyond it, main reports only the latest failovers of a cut. */
const maxUnreportedFailovers = 8

/** Whether the pod is on a former primary. Other pods on a wrong node are waiting for a handover. */
export function isLeftBehind({ spec, status }: Pod, { primary, promotion }: VolumeState): boolean {
  if (!spec?.nodeName || spec.nodeName === primary) return false
  return status?.phase === 'Running' || (spec.nodeName === promotion?.from && !promotion.podsDeleted)
}

/** `podsDeleted` may have been set for another store. A pod that is newer than the verdict has chosen the dead node itself. */
function isStranded({ context }: VolumeView, volume: ReplicatedVolume, pod: Pod): boolean {
  const from = volume.status.promotion?.from
  const node = from && from === pod.spec?.nodeName && siteOwnerOf(volume) && context.informers.of(nodesRef).get(from)
  return node ? verdictOf(node) === 'dead' && creationTimeMs(pod) < (verdictTimeMs(node) ?? 0) : false
}

export async function reconcileFailover(
  view: VolumeView,
  volume: ReplicatedVolume,
  writer: Writer,
): Promise<number | undefined> {
  const { status } = volume
  if (!status.populated || status.trashedAt || !view.persistentVolumeOf(volume)) return undefined
  const nodes = view.nodes()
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
  if (status.promotion && !status.promotion.podsDeleted) {
    await writeState(writer, volume, { ...status, promotion: { ...status.promotion, podsDeleted: true } })
    return undefined
  }
  const { unreportedFailovers, ...reported } = status
  if (unreportedFailovers && !view.context.branch) {
    for (const message of unreportedFailovers) view.event(writer, volume, 'Warning', 'FailedOver', message)
    await writeState(writer, volume, reported)
    return undefined
  }
  return nodes.get(status.primary)?.health === 'ready' ? undefined : failOverSet(view, volume, writer)
}

async function failOverSet(view: VolumeView, volume: ReplicatedVolume, writer: Writer): Promise<number | undefined> {
  const from = volume.status.primary
  const all = view.setOf(volume).filter((one) => one.status.populated && view.persistentVolumeOf(one))
  const set = all.filter(({ status }) => status.primary === from)
  const users = set.flatMap((member) => view.podsOf(member))
  const nodes = view.nodes()
  const primary = nodes.get(from)
  // The first volume acts for its set. Without a pod there is no reason yet to give up the primary's last writes.
  if (nameOf(set[0]!) !== nameOf(volume) || (users.length === 0 && primary?.health !== 'out-of-service'))
    return undefined
  const block = (why: string): void => {
    const message = `The primary ${from} is not ready, and ${why}. Bring the node back, or see skein volumes promote`
    for (const member of set) view.event(writer, member, 'Warning', 'FailoverBlocked', message)
  }
  const dueInMs = primary && failoverDueInMs(set, primary)
  if (primary?.health === 'away') block('no neighbour confirms that it is off')
  else if (dueInMs === undefined) block(primary ? 'failover is manual' : 'its Node was deleted')
  if (!primary || dueInMs !== 0) return dueInMs
  const guarded = set.find(awaitsFence)
  if (guarded && primary.health === 'dead') {
    const isFenced = await isPrimaryFenced(view.context.siteLogs, guarded).catch(() => undefined)
    const overdueMs = (primary.deadForMs ?? primary.forMs) - fencedAfterMs
    if (isFenced === undefined) block('its site has no quorum (see skein site takeover)')
    else if (!isFenced && overdueMs > fencedAfterMs) block('its site has not fenced it')
    if (!isFenced) return view.context.branch ? 1000 : Math.min(60_000, Math.max(1000, overdueMs / 4))
  }

  const candidates = namedNodes(volume.status).filter(
    (name) =>
      nodes.get(name)?.health === 'ready' &&
      set.every(({ spec, status }) => spec.mode === 'copied' || isCurrentPeer(status, name)) &&
      (primary.health === 'out-of-service' || users.every((pod) => mayRunOn(view, pod, name))),
  )
  if (candidates.length === 0) return void block('no ready node both has a usable copy and may run the pod')
  const members = await Promise.all(
    set.map(async (one) => ({ ...one, reports: await askNodes(view.holders, candidates, one) })),
  )
  const begun = all.find(({ status }) => status.promotion?.from === from)?.status.primary
  // The nodes are read again, because the primary may have returned meanwhile.
  const result = failOver(members, view.nodes(), view.context.clock.nowMs(), begun)
  if (!result) return undefined
  if ('refusal' in result) {
    block(result.refusal)
    // The requests may cross sites, so they become rarer as the outage goes on.
    return Math.max(2000, primary.forMs / 4)
  }
  for (const [index, { state, loss }] of result.promoted.entries()) {
    const { branch, clock, log } = view.context
    const message = `${result.to} took over from ${from}: ${describeLoss(loss)}`
    await writeState(writer, set[index]!, branch ? withUnreported(state, message, clock.nowMs()) : state)
    view.event(writer, set[index]!, 'Warning', 'FailedOver', message)
    log.warn('a volume has failed over', { volume: nameOf(set[index]!), outcome: message })
  }
  return undefined
}

function withUnreported(state: VolumeState, message: string, nowMs: number): VolumeState {
  const dated = `At ${new Date(nowMs).toISOString().slice(0, 19)}Z, while the site was cut off, ${message}`
  return { ...state, unreportedFailovers: [...(state.unreportedFailovers ?? []), dated].slice(-maxUnreportedFailovers) }
}

/** A pod that is tied to the dead node, by a selector or a local volume, gains nothing from a failover. */
function mayRunOn({ context: { informers } }: VolumeView, pod: Pod, name: string): boolean {
  const node = informers.of(nodesRef).get(name)
  if (!node || !matchesNodeAffinity(pod, node)) return false
  return claimKeysOf(pod).every((key) => {
    const bound = informers
      .of(persistentvolumes)
      .get(informers.of(persistentvolumeclaims).get(key)?.spec?.volumeName ?? '')
    return !bound || isOnNode(bound, node)
  })
}
