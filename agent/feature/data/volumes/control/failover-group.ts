/** Which volumes fail over together, and where their pods can run. */
import { type ReplicatedVolume, replicatedVolumes } from '../../../../../api/object/volume-kind.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import type { Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { type Watch, watch } from '../../../../control/controller-runtime/controller.ts'
import { isDeleting, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { matchesNodeAffinity } from '../../../../control/object/node-selector.ts'
import { isOnNode } from '../../../../control/object/volume-match.ts'
import { awaitsFence, type FailoverOptions, holdOn, type Member } from '../decision/failover.ts'
import { namedNodes } from '../decision/inventory.ts'
import { startObstacle } from '../decision/pod-start.ts'
import { lossOf } from '../decision/promote.ts'
import { claimKeysOf, type VolumeView } from './volume-view.ts'

/** Volumes that share pods and have the same primary. They go to the same node. */
export interface PodSet {
  volumes: ReplicatedVolume[]
  users: Pod[]
  /** Where other volumes of these pods have gone already. */
  begun: string | undefined
}

export const isInService = (view: VolumeView, volume: ReplicatedVolume): boolean =>
  Boolean(volume.status.populated && !volume.status.trashedAt && view.persistentVolumeOf(volume))

function podSetOf(view: VolumeView, volume: ReplicatedVolume): PodSet {
  const from = volume.status.primary
  const all = view.setOf(volume).filter((one) => isInService(view, one))
  const volumes = all.filter(({ status }) => status.primary === from)
  const users = [...new Map(volumes.flatMap((one) => view.podsOf(one)).map((pod) => [nameOf(pod), pod])).values()]
  return { volumes, users, begun: all.find(({ status }) => status.promotion?.from === from)?.status.primary }
}

const boundCopiedIn = (view: VolumeView, namespace: string | undefined): ReplicatedVolume[] =>
  view.volumes.list().filter((one) => one.spec.claim.namespace === namespace && awaitsFence(one))

/**
 * The sets that fail over with this volume, ordered by their first volume. In a bound namespace these are all sets with a
 * `copied` volume on the same primary. A set that is unused, or that only a person may promote, holds no other set back.
 */
export function groupOf(view: VolumeView, volume: ReplicatedVolume): PodSet[] {
  const { primary } = volume.status
  const joins = ({ volumes, users }: PodSet): boolean =>
    users.length > 0 &&
    volumes.some(awaitsFence) &&
    volumes.every(
      ({ spec, status }) =>
        spec.policy.failover === 'auto' &&
        !holdOn({ spec, status }) &&
        namedNodes(status).some((name) => name !== primary && users.every((pod) => mayRunOn(view, pod, name))),
    )
  const own = podSetOf(view, volume)
  // With the taint, the primary is not expected back, so whatever can continue does.
  if (!joins(own) || view.nodes().get(primary)?.health === 'out-of-service') return [own]
  const others = boundCopiedIn(view, volume.spec.claim.namespace)
    .filter((one) => one.status.primary === primary && isInService(view, one))
    .map((one) => podSetOf(view, one))
  const byFirst = new Map([...others.filter(joins), own].map((set) => [nameOf(set.volumes[0]!), set]))
  return [...byFirst.keys()].sort().map((name) => byFirst.get(name)!)
}

/** A set whose pods fit on no other holder stays behind. If that is true of all sets, all are returned, so that the reason is reported. */
export function startableSets(view: VolumeView, group: PodSet[]): PodSet[] {
  if (group.length === 1) return group
  const startable = group.filter(({ volumes, users }) => {
    const { status } = volumes[0]!
    const obstacleOn = obstaclesFor(view, users)
    return namedNodes(status).some(
      (name) =>
        name !== status.primary && users.every((pod) => mayRunOn(view, pod, name)) && !obstacleOn(name)?.isCertain,
    )
  })
  return startable.length > 0 ? startable : group
}

/** Whether one of the volumes has no complete copy on any holder that responded. Without a response, that is unknown. */
export const lacksFirstCopy = (members: readonly Member[]): boolean =>
  members.some(({ status, reports }) => reports.length > 0 && reports.every((report) => !lossOf(status, report)))

/** A change of one set may release the others, or make another volume the first of the group. */
export const groupWatches = (view: VolumeView): Watch[] => [
  watch(replicatedVolumes, ({ spec }) => boundCopiedIn(view, spec.claim.namespace).map(nameOf)),
  watch(pods, (pod) => (claimKeysOf(pod).length > 0 ? boundCopiedIn(view, namespaceOf(pod)).map(nameOf) : [])),
]

/** A pod that is tied to the dead node, by a selector or a local volume, gains nothing from a failover. */
export function mayRunOn({ context: { informers } }: VolumeView, pod: Pod, name: string): boolean {
  const node = informers.of(nodes).get(name)
  if (!node || !matchesNodeAffinity(pod, node)) return false
  return claimKeysOf(pod).every((key) => {
    const bound = informers
      .of(persistentvolumes)
      .get(informers.of(persistentvolumeclaims).get(key)?.spec?.volumeName ?? '')
    return !bound || isOnNode(bound, node)
  })
}

/**
 * Each pod is checked alone, because `users` may have both a pod and its replacement. Pod affinity is left out, because the
 * pods that it names may be about to move too. A missing image counts only during a cut, when it probably cannot be pulled.
 */
export function obstaclesFor(
  { context: { informers, branch } }: VolumeView,
  users: Pod[],
): NonNullable<FailoverOptions['obstacleOn']> {
  // A pod that the primary did not run either is no reason to keep the other pods down.
  const scheduled = users.filter((pod) => pod.spec?.nodeName)
  const isLive = (pod: Pod): boolean => !isDeleting(pod)
  const current = [scheduled.filter(isLive), users.filter(isLive)].find(({ length }) => length > 0) ?? users
  const own = new Set(users.map(uidOf))
  return (name) => {
    const node = informers.of(nodes).get(name)!
    const others = informers
      .of(pods)
      .list()
      .filter((pod) => !own.has(uidOf(pod)))
    const around = { nodes: informers.of(nodes).list(), pods: others, namespaces: informers.of(namespaces) }
    const found = current.flatMap((pod) => {
      const spec = { ...pod.spec!, affinity: { ...pod.spec!.affinity, podAffinity: undefined } }
      const obstacle = startObstacle([{ ...pod, spec }], node, around)
      return obstacle ? { reason: obstacle.reason, isCertain: obstacle.code !== 'image-missing' } : []
    })
    return found.find(({ isCertain }) => isCertain) ?? (branch && node.status?.images ? found[0] : undefined)
  }
}
