/** Finds a node for a pod that cannot run on the primary of its volumes. The volume controller then hands them over. */

import { hasCapability } from '../../../api/object/capabilities.ts'
import { siteOf } from '../../../api/object/site.ts'
import { holdersOf, modeOf, type ReplicatedVolume, replicatedVolumes } from '../../../api/object/volume-kind.ts'
import { persistentvolumes } from '../../../api/schema/generated/resources.ts'
import type { Node, PersistentVolume, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import type { Informers } from '../controller-runtime/informers.ts'
import { isDeleting, nameOf, namespaceOf, uidOf } from '../object/meta.ts'
import { matchesNodeAffinity } from '../object/node-selector.ts'
import { claimNamesOf } from '../object/pod-pvcs.ts'
import { networkOf, volumeHandleOf } from '../object/replicated-volume.ts'
import { isAbsenceTaint } from '../object/taint.ts'
import { withSiteVolumes } from '../volume-state/client.ts'
import { firstRejection, prepareFilters } from './decision.ts'
import { replicatedVolumesOf, roomRejection, volumePrimary } from './filter/replicated-volume.ts'
import type { Snapshot } from './framework/snapshot.ts'
import type { PodInfo } from './model/node-info.ts'
import { settle } from './pod-writer.ts'
import type { Preemption } from './preemption.ts'

export interface Move {
  node: string
  volumes: ReplicatedVolume[]
}

/** The node may be the primary itself, which cancels a handover that is no longer needed. */
export function planMove(info: PodInfo, snapshot: Snapshot): Move | undefined {
  const volumes = replicatedVolumesOf(info, snapshot.storage)
  if ('reason' in volumes || volumes.length === 0) return undefined
  const { filters, refusal } = prepareFilters(info, snapshot, (filter) => filter !== volumePrimary)
  if (refusal) return undefined
  let best: { node: string; cost: number } | undefined
  for (const candidate of snapshot.nodes) {
    const { name, node } = candidate
    const missing = volumes.filter(({ status }) => !holdersOf(status).includes(name)).map(({ spec }) => spec)
    if (!isReady(node) || roomRejection(node, missing) || firstRejection(filters, candidate)) continue
    const cost = volumes.reduce((sum, volume) => sum + costOf(volume, node, info.pod, snapshot), 0)
    if (cost < (best?.cost ?? impossible)) best = { node: name, cost }
  }
  return best && { node: best.node, volumes }
}

const impossible = Number.POSITIVE_INFINITY
const costs = { underWay: 1, neighbourCopy: 2, neighbour: 10, remoteCopy: 100, remote: 1000 }

function costOf(volume: ReplicatedVolume, node: Node, pod: Pod, snapshot: Snapshot): number {
  const { status } = volume
  const name = nameOf(node)
  if (name === status.primary) return 0
  const primary = snapshot.node(status.primary)
  if (!primary || !isReady(primary.node)) return impossible
  const users = [...primary.pods.values()].filter((other) => uses(other.pod, volume))
  // The primary may fit again once a terminating user has gone, unless it is cordoned.
  if (users.some((other) => !isDeleting(other.pod) || !primary.node.spec?.unschedulable)) return impossible
  if (name === (status.handover?.to ?? status.requested?.node)) return costs.underWay
  const site = siteOf(primary.node)
  if (modeOf(volume) === 'mirrored') {
    if (name === status.mirror?.peer) return costs.neighbourCopy
    const networks = new Set([networkOf(node), networkOf(primary.node)].filter(Boolean))
    return siteOf(node) === site && networks.size <= 1 ? costs.neighbour : impossible
  }
  const hasCopy = status.copies.includes(name)
  if (siteOf(node) === site) return hasCopy ? costs.neighbourCopy : costs.neighbour
  if (hasCopy) return costs.remoteCopy
  // Lines may be metered, so a whole volume goes to another site only for a pod that is not allowed to stay.
  const mayStay = snapshot.nodes.some((other) => siteOf(other.node) === site && matchesNodeAffinity(pod, other.node))
  return mayStay ? impossible : costs.remote
}

function isReady(node: Node): boolean {
  const { spec, status } = node
  if (!hasCapability(node, 'volume-holder')) return false
  // A node that has just returned keeps its taints for a moment, which is no reason to move its volumes.
  if (spec?.taints?.some(isAbsenceTaint)) return false
  return status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true
}

function uses(pod: Pod, { spec: { claim } }: ReplicatedVolume): boolean {
  return namespaceOf(pod) === claim.namespace && claimNamesOf(pod).includes(claim.name)
}

/** The request of another pod goes first. The controller removes it when that pod is bound or gone. */
export async function requestMove(
  { client, siteLogs }: ControlContext,
  pod: Pod,
  { node, volumes }: Move,
): Promise<void> {
  const podUid = uidOf(pod)
  if (volumes.some(({ status }) => status.requested && status.requested.podUid !== podUid)) return
  // In one order for all pods, so that two pods cannot each hold a volume that the other needs.
  const open = volumes
    .filter(({ status }) => status.requested?.node !== node)
    .sort((a, b) => nameOf(a).localeCompare(nameOf(b)))
  const write = async (): Promise<void> => {
    for (const volume of open)
      await withSiteVolumes(client, siteLogs)
        .resource(replicatedVolumes)
        .update({ ...volume, status: { ...volume.status, requested: { node, podUid } } })
  }
  await settle(write())
}

export function waitForMove({ node }: Move): Preemption {
  return { kind: 'none', explanation: `The pod's volumes are moving to ${node}.`, isWaiting: false }
}

/** Calls `retry` for the pods of each Volume that changes. The informer starts with the first PersistentVolume that needs it. */
export function followVolumes(informers: Informers, retry: (isMeant: (pod: Pod) => boolean) => void): void {
  let isFollowing = false
  const changed = (volume: ReplicatedVolume): void => retry((pod) => uses(pod, volume))
  const follow = (volume: PersistentVolume): void => {
    if (isFollowing || volumeHandleOf(volume) === undefined) return
    isFollowing = true
    informers.of(replicatedVolumes).addHandler({ added: changed, updated: (_, next) => changed(next) })
  }
  informers.of(persistentvolumes).addHandler({ added: follow, updated: (_, next) => follow(next) })
}
