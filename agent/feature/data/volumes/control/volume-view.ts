import type { EventType } from '../../../../../api/client/event/event-sink.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import {
  holdersOf,
  type ReplicatedVolume,
  replicatedVolumes,
  roomBytesFor,
  siteOwnerOf,
  type VolumeSpec,
  type VolumeState,
} from '../../../../../api/object/volume-kind.ts'
import {
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
} from '../../../../../api/schema/generated/resources.ts'
import type {
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../../api/schema/generated/types/core-v1.ts'
import type { ControlContext } from '../../../../control/controller-runtime/context.ts'
import { type Watch, watch } from '../../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { isEquivalent } from '../../../../control/object/equal.ts'
import { fenceMarkOf } from '../../../../control/object/fencing.ts'
import { keyFor, keyOf, nameOf, namespaceOf, uidOf } from '../../../../control/object/meta.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import { claimNamesOf } from '../../../../control/object/pod-pvcs.ts'
import { volumeHandleOf } from '../../../../control/object/replicated-volume.ts'
import type { Nodes } from '../decision/node-facts.ts'
import { setOf } from '../decision/volume-set.ts'
import { contentOn, type HolderReports } from '../holder/report.ts'
import { boundFactsOf, factsOf, nodesOf } from './node-view.ts'

const byClaim = 'claim'
export const claimKeyOf = ({ spec: { claim } }: ReplicatedVolume): string => keyFor(claim.namespace, claim.name)
export const claimKeysOf = (pod: Pod): string[] => claimNamesOf(pod).map((name) => keyFor(namespaceOf(pod), name))

export function writeState(writer: Writer, volume: ReplicatedVolume, status: VolumeState): Promise<ReplicatedVolume> {
  return writer.update(replicatedVolumes, { ...volume, status })
}

/** The objects around a Volume, from the leader's informers. */
export class VolumeView {
  readonly context: ControlContext
  readonly holders: HolderReports
  /** False while nodes of release 0.6.0 may run. Their mode `mirrored` means DRBD, and they cannot use a mirror of this release. */
  readonly isUpgraded: () => boolean
  readonly volumes: Informer<ReplicatedVolume>
  /** For each purged Volume, the last pause between asking its holders. */
  readonly purgeDelays = new Map<string, number>()
  /** For each Volume in the trash, its stored age and since when this leader has seen that, by the monotonic clock. */
  readonly trashSteps = new Map<string, { trashedAt: string; seconds: number; sinceMs: number }>()
  /** For each Volume whose new standby is still receiving its data, the room that this will take. */
  readonly arrivals = new Map<string, number>()
  readonly #pods: Informer<Pod>

  constructor(context: ControlContext, holders: HolderReports, isUpgraded: () => boolean) {
    this.isUpgraded = isUpgraded
    this.context = context
    this.holders = holders
    this.volumes = context.informers.indexed(replicatedVolumes, byClaim, (volume) => [claimKeyOf(volume)])
    this.#pods = context.informers.indexed(pods, byClaim, claimKeysOf)
  }

  /** The watches of a controller whose keys are the names of Volumes. Heartbeats of nodes queue nothing. */
  watches(): Watch[] {
    const all = (): string[] => this.volumes.list().map(nameOf)
    const ofClaim = (key: string): string[] => this.volumes.byIndex(byClaim, key).map(nameOf)
    const ofPod = (pod: Pod): string[] => claimKeysOf(pod).flatMap(ofClaim)
    return [
      watch(replicatedVolumes, (volume) => [nameOf(volume), ...this.podsOf(volume).flatMap(ofPod)]),
      watch(persistentvolumes, (volume) => (volumeHandleOf(volume) ? [nameOf(volume)] : [])),
      watch(persistentvolumeclaims, (claim) => ofClaim(keyOf(claim))),
      watch(pods, ofPod),
      watchNodes(all),
    ]
  }

  /** A branch decides only through its site's log. Main does not keep asking a site of which no node is ready. */
  canDecide(volume: ReplicatedVolume): boolean {
    const { branch, informers } = this.context
    const site = siteOwnerOf(volume)?.site
    if (branch) return site === branch.site
    return (
      site === undefined ||
      informers
        .of(nodes)
        .list()
        .some((node) => siteOf(node) === site && factsOf(node, 0).health === 'ready')
    )
  }

  /** The room excludes the images of other volumes that are just being created or filled, which the nodes may not have reported yet. */
  nodes(forVolume?: string): Nodes {
    const all = nodesOf(this.context.informers.of(nodes).list(), this.context.clock.nowMs())
    if (!this.isUpgraded()) for (const node of all.values()) node.modes = node.modes.filter((mode) => mode === 'copied')
    if (forVolume === undefined) return all
    for (const { metadata, spec, status } of this.volumes.list()) {
      if (status.trashedAt || metadata?.name === forVolume) continue
      const arrivingBytes = status.mirror?.state === 'outdated' ? this.arrivals.get(metadata!.name!) : undefined
      const names = status.provisioning ? holdersOf(status) : arrivingBytes ? [status.mirror!.peer] : []
      for (const node of names.flatMap((name) => all.get(name) ?? []))
        node.freeBytes -= arrivingBytes ?? roomBytesFor(spec)
    }
    return all
  }

  /** Asks the primary how much data an ext4 volume has. */
  async contentOf(volume: ReplicatedVolume | undefined): Promise<Pick<VolumeSpec, 'contentBytes'>> {
    return volume?.spec.filesystem ? contentOn(this.holders, volume.status.primary, nameOf(volume)) : {}
  }

  /** The nodes as the failover of these volumes sees them. */
  nodesFor(set: readonly ReplicatedVolume[]): Nodes {
    const { informers, clock } = this.context
    return nodesOf(informers.of(nodes).list(), clock.nowMs(), set.every(siteOwnerOf) ? boundFactsOf : factsOf)
  }

  claimOf(volume: ReplicatedVolume): PersistentVolumeClaim | undefined {
    const claim = this.context.informers.of(persistentvolumeclaims).get(claimKeyOf(volume))
    return claim && uidOf(claim) === volume.spec.claim.uid ? claim : undefined
  }

  /** Undefined during a conversion too, while the PersistentVolume of this name is still a folder. */
  persistentVolumeOf(volume: ReplicatedVolume): PersistentVolume | undefined {
    const found = this.context.informers.of(persistentvolumes).get(nameOf(volume))
    return volumeHandleOf(found) === nameOf(volume) ? found : undefined
  }

  /** The pods that must run on the primary. A shared volume has none. */
  podsOf(volume: ReplicatedVolume): Pod[] {
    return volume.spec.share ? [] : this.clientsOf(volume)
  }

  /** All pods that name the PVC. Pending and terminating pods are included. */
  clientsOf(volume: ReplicatedVolume): Pod[] {
    return this.claimOf(volume) ? this.podsOfClaim(claimKeyOf(volume)) : []
  }

  podsOfClaim(key: string): Pod[] {
    return this.#pods.byIndex(byClaim, key).filter((pod) => !isFinished(pod))
  }

  /** Whether all PVCs of the pod are shared volumes, so that none of them decides where it runs. */
  hasOnlyShares(pod: Pod): boolean {
    const isShared = (one: ReplicatedVolume): boolean => one.spec.share !== undefined && this.claimOf(one) !== undefined
    return claimKeysOf(pod).every((key) => this.volumes.byIndex(byClaim, key).some(isShared))
  }

  /** The volume and all that share a pod with it. */
  setOf(volume: ReplicatedVolume): ReplicatedVolume[] {
    return setOf(volume, (member) =>
      this.podsOf(member)
        .flatMap(claimKeysOf)
        .flatMap((key) => this.volumes.byIndex(byClaim, key))
        .filter((other) => this.claimOf(other) && !other.spec.share),
    )
  }

  /** Records the event on the PVC, where the volume's user looks, or else on the Volume. */
  event(writer: Writer, volume: ReplicatedVolume, type: EventType, reason: string, message: string): void {
    writer.event(this.claimOf(volume) ?? volume, type, reason, message)
  }
}

export function watchNodes(keys: () => string[]): Watch {
  const updated = (previous: Node, node: Node): string[] =>
    isEquivalent(factsOf(previous, 0), factsOf(node, 0)) && isEquivalent(fenceMarkOf(previous), fenceMarkOf(node))
      ? []
      : keys()
  return { ref: nodes, added: keys, deleted: keys, updated }
}
