/** Keeps a volume's copies placed, and moves its primary to where its pods need it. */
import {
  holdersOf,
  modeOf,
  type ReplicatedVolume,
  roomBytesFor,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { isDeleting, nameOf, uidOf } from '../../../../control/object/meta.ts'
import { type Demand, nextMove } from '../decision/move.ts'
import type { Nodes } from '../decision/node-facts.ts'
import { place, replaceAfterMs } from '../decision/placement.ts'
import { isLeftBehind } from './failover.ts'
import { type VolumeView, writeState } from './volume-view.ts'

/** Room that is reserved for other volumes becomes free, and a volume's data shrinks, without an event for this one. */
const roomCheckMs = 30_000

export async function reconcilePlacement(
  view: VolumeView,
  volume: ReplicatedVolume,
  writer: Writer,
): Promise<number | undefined> {
  const { spec, status } = volume
  const { requested, ...unrequested } = status
  if (
    requested &&
    !view.podsOf(volume).some((pod) => uidOf(pod) === requested.podUid && !pod.spec?.nodeName && !isDeleting(pod))
  ) {
    await writeState(writer, volume, unrequested)
    return undefined
  }
  const nodes = view.nodes(nameOf(volume))
  const demand = demandOf(view, volume)
  const moved = nextMove(status, spec, nodes, demand)
  if (moved) {
    await writeState(writer, volume, moved)
    view.event(writer, volume, 'Normal', ...describeMove(status, moved))
    return undefined
  }
  const { branch } = view.context
  // A branch does not know since when an unreachable node has been away.
  for (const node of branch ? nodes.values() : []) if (node.health === 'away') node.forMs = 0
  const options = {
    together: holdersToFollow(view, volume),
    staysCopy: staysCopyWithOthers(view, volume, nodes),
    peer: demand.isUsed ? undefined : demand.wanted,
  }
  // Usage is not stored, so the primary is asked only if an empty volume would get a new holder.
  const assumed = place(status, { ...spec, contentBytes: status.provisioning ? spec.contentBytes : 0 }, nodes, options)
  const isGrowing = !status.provisioning && holdersOf(assumed).some((name) => !holdersOf(status).includes(name))
  const measured = { ...spec, ...(isGrowing && (await view.contentOf(volume))) }
  const placed = isGrowing ? place(status, measured, nodes, options) : assumed
  if (isGrowing && placed.mirror?.peer !== status.mirror?.peer)
    view.arrivals.set(nameOf(volume), roomBytesFor(measured))
  else if (status.mirror?.state !== 'outdated') view.arrivals.delete(nameOf(volume))
  const others = holdersOf(placed).slice(1)
  // Copies may be in other sites, so a branch only adds or replaces a mirror.
  if (branch ? placed.mirror && placed.mirror.peer !== status.mirror?.peer : !isEquivalent(placed, status)) {
    await writeState(writer, volume, placed)
    view.event(
      writer,
      volume,
      'Normal',
      'CopiesPlaced',
      `The volume is replicated to ${others.join(', ') || 'no other node'}`,
    )
    return undefined
  }
  const away = others.flatMap((name) => nodes.get(name) ?? []).filter(({ health }) => health !== 'ready')
  const waits = away.map((node) => replaceAfterMs(node) - node.forMs).filter((ms) => ms > 0)
  const isReserved = view.volumes.list().some((other) => other.status.provisioning && !other.status.trashedAt)
  if (isGrowing || isReserved) waits.push(roomCheckMs)
  return waits.length > 0 ? Math.min(...waits) : undefined
}

function demandOf(view: VolumeView, volume: ReplicatedVolume): Demand {
  if (!view.persistentVolumeOf(volume)) return { isUsed: false, isIdle: false }
  const { status } = volume
  if (volume.spec.share) {
    // A cordon alone moves no file server, but the eviction of the last pod beside it does.
    const isUsed = view.clientsOf(volume).some((pod) => pod.spec?.nodeName === status.primary && !isDeleting(pod))
    return { isUsed: isUsed && !status.handover, isIdle: true }
  }
  const pods = view.podsOf(volume)
  const bound = pods
    .filter((pod) => !isDeleting(pod) && !isLeftBehind(pod, status))
    .flatMap(({ spec }) => spec?.nodeName || [])
  // A pod can bypass the scheduler with spec.nodeName.
  return {
    isUsed: bound.includes(status.primary),
    wanted: bound.sort()[0] ?? status.requested?.node,
    // The handover is then known by the time that an evicted pod has stopped.
    isIdle: pods.every(isDeleting),
  }
}

/** The volumes of a pod follow the one that is hardest to place: a mirrored one, and then the largest. */
function holdersToFollow(view: VolumeView, volume: ReplicatedVolume): string[] | undefined {
  const [first] = view
    .setOf(volume)
    .filter(({ status }) => status.primary === volume.status.primary && holdersOf(status).length > 1)
    .sort(
      (a, b) =>
        Number(modeOf(b) === 'mirrored') - Number(modeOf(a) === 'mirrored') || b.spec.sizeBytes - a.spec.sizeBytes,
    )
  return first && nameOf(first) !== nameOf(volume) ? holdersOf(first.status) : undefined
}

/** The copies of a pod are from one instant. After a failover, a mirror beside them would be newer, which can corrupt a database. */
function staysCopyWithOthers(view: VolumeView, volume: ReplicatedVolume, nodes: Nodes): boolean {
  const awaitsMirror = ({ spec, status }: ReplicatedVolume): boolean =>
    spec.prefersMirror === true && !status.mirror && status.copies.length > 0
  if (!awaitsMirror(volume)) return false
  const others = view.setOf(volume).filter((other) => nameOf(other) !== nameOf(volume) && awaitsMirror(other))
  return others.some(({ spec, status }) => !place(status, spec, nodes).mirror)
}

function describeMove(before: VolumeState, after: VolumeState): [reason: string, message: string] {
  if (after.handover) return ['HandoverStarted', `Moving the volume from ${before.primary} to ${after.handover.to}`]
  if (after.primary === before.primary) return ['HandoverCancelled', `The volume stays on ${before.primary}`]
  return ['HandedOver', `Moved the volume from ${before.primary} to ${after.primary} with all its data`]
}
