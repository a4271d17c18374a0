/** Which volumes leave a server together when it shuts down, and where they can go. Pure. */

import { siteOf } from '../../../../../api/object/site.ts'
import { holdersOf, modeOf, type ReplicatedVolume, siteOwnerOf } from '../../../../../api/object/volume-kind.ts'
import type { Node, PersistentVolume, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { volumeHandleOf } from '../../../../control/object/replicated-volume.ts'
import { isOnNode } from '../../../../control/object/volume-match.ts'
import { servedVolumeOf } from '../../../../worker/model/static-pod.ts'
import { announceShutdown } from '../decision/handover.ts'
import { mayPull, type Surroundings, startObstacle } from '../decision/pod-start.ts'
import { setOf } from '../decision/volume-set.ts'

/** Volumes that have pods in common. */
export interface Group {
  volumes: ReplicatedVolume[]
  pods: Pod[]
  /** The nodes that can take all of them over. */
  successors: string[]
  /** Why the other holders cannot. */
  obstacles: string[]
}

export interface ShutdownFacts extends Surroundings {
  /** The volumes of which this node is the primary. */
  volumes: readonly ReplicatedVolume[]
  ownPods: readonly Pod[]
  persistentVolumeOf(namespace: string, claim: string): PersistentVolume | undefined
}

export const namesClaimOf = (pod: Pod, { spec: { claim } }: ReplicatedVolume): boolean =>
  namespaceOf(pod) === claim.namespace && claimNamesOf(pod).includes(claim.name)

/** The only user of a shared volume is its file server. */
export const usesAny = (pod: Pod, volumes: readonly ReplicatedVolume[]): boolean =>
  volumes.some((volume) => (volume.spec.share ? servedVolumeOf(pod) === nameOf(volume) : namesClaimOf(pod, volume)))

export function planShutdown(facts: ShutdownFacts): Group[] {
  const podsOf = (volumes: ReplicatedVolume[]): Pod[] => facts.ownPods.filter((pod) => usesAny(pod, volumes))
  const groups: Group[] = []
  for (const first of facts.volumes) {
    if (groups.some(({ volumes }) => volumes.includes(first))) continue
    const volumes = setOf(first, (member) =>
      podsOf([member]).flatMap((pod) => facts.volumes.filter((other) => usesAny(pod, [other]))),
    )
    const group: Group = { volumes, pods: podsOf(volumes), successors: [], obstacles: [] }
    const site = siteOwnerOf(first)?.site ?? siteOf(facts.nodes.find((one) => nameOf(one) === first.status.primary))
    for (const node of facts.nodes.filter((node) => holdersOf(first.status).indexOf(nameOf(node)) > 0)) {
      if (siteOf(node) !== site) continue
      const obstacle = obstacleOf(group, node, facts)
      if (obstacle) group.obstacles.push(obstacle)
      else group.successors.push(nameOf(node))
    }
    groups.push(group)
  }
  return groups
}

function obstacleOf({ volumes, pods }: Group, node: Node, facts: ShutdownFacts): string | undefined {
  const name = nameOf(node)
  for (const volume of volumes) {
    const { claim } = volume.spec
    if (volumeHandleOf(facts.persistentVolumeOf(claim.namespace, claim.name)) !== nameOf(volume))
      return `the PVC ${claim.name} is not bound to its replicated volume`
    if (!announceShutdown(volume.status, modeOf(volume), name, ''))
      return `${name} has no usable replica of ${claim.name}`
  }
  if (node.spec?.unschedulable) return `${name} is cordoned`
  // Each primary starts its own file server.
  if (volumes[0]!.spec.share) return undefined
  for (const pod of pods) {
    if (!controllerOf(pod)) return `no controller would replace the pod ${nameOf(pod)}`
    const bound = claimNamesOf(pod).flatMap((claim) => facts.persistentVolumeOf(namespaceOf(pod), claim) ?? [])
    if (!bound.every((one) => isOnNode(one, node))) return `the pod ${nameOf(pod)} also has a local volume`
  }
  const obstacle = startObstacle(pods, node, facts)
  // Standbys pull images in advance only for protected namespaces.
  const pullsLater = !volumes.some(siteOwnerOf) && pods.every(mayPull)
  return obstacle?.code === 'image-missing' && pullsLater ? undefined : obstacle?.reason
}
