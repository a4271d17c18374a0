/** Creates a PVC's Volume, and its PersistentVolume once the first content is on disk. */

import { isEdgeNode } from '../../../../../api/object/edge-node.ts'
import { boundSiteOf, siteOf } from '../../../../../api/object/site.ts'
import {
  imageNeedsAnnotation,
  type ReplicatedVolume,
  replicatedVolumes,
  roomBytesFor,
  volumeDriver,
  volumeSupportAnnotation,
} from '../../../../../api/object/volume-kind.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  storageclasses,
} from '../../../../../api/schema/generated/resources.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { StorageClass } from '../../../../../api/schema/generated/types/storage-v1.ts'
import { type ControllerDefinition, reads, watch } from '../../../../control/controller-runtime/controller.ts'
import type { Writer } from '../../../../control/controller-runtime/writer.ts'
import { creationTimeMs } from '../../../../control/object/failed-over.ts'
import { isDeleting, keyOf, nameOf, uidOf, withMetadata } from '../../../../control/object/meta.ts'
import { modeOfClass } from '../../../../control/object/replicated-volume.ts'
import {
  classOf,
  isInAllowedTopology,
  provisionerAnnotation,
  selectedNodeAnnotation,
  waitsForConsumer,
} from '../../../../control/object/volume-match.ts'
import { withScratchMark } from '../../../../worker/volume/local-path/scratch.ts'
import type { NodeFacts } from '../decision/node-facts.ts'
import { canHold, choosePrimary, place } from '../decision/placement.ts'
import { withPrimary } from '../decision/primary-change.ts'
import { wantsShare } from '../decision/sharing.ts'
import { withSingleServerMark } from '../site/default-protection.ts'
import { resolveDataSource } from '../snapshot/data-source.ts'
import { withMirrorPreference } from './classes.ts'
import { chooseFilesystem, persistentVolumeFor, sizeText, volumeFor } from './objects.ts'
import { prefersMirror, readClass } from './parameters.ts'
import { sharingObstacle } from './sharing.ts'
import { claimKeyOf, claimKeysOf, type VolumeView, watchNodes, writeState } from './volume-view.ts'

const retryMs = 5000
/** A new volume waits at most this long for its mirror, so that a blocked port does not keep its pods down. */
const mirrorWaitMs = 20_000

interface Request {
  view: VolumeView
  writer: Writer
  claim: PersistentVolumeClaim
  storageClass: StorageClass
}

export function provisioner(view: VolumeView): ControllerDefinition {
  const { informers } = view.context
  const claims = informers.of(persistentvolumeclaims)
  const isOpen = (claim: PersistentVolumeClaim): boolean => !claim.spec?.volumeName && !isDeleting(claim)
  const openKeys = (): string[] => claims.list().filter(isOpen).map(keyOf)
  return {
    name: 'volume-provisioner',
    // Two volumes must not be given the same room.
    concurrency: 1,
    watches: [
      watch(persistentvolumeclaims, (claim) => (isOpen(claim) ? [keyOf(claim)] : [])),
      watch(replicatedVolumes, (volume) => [claimKeyOf(volume)]),
      watch(pods, (pod) => (refusalOfScheduler(pod) ? claimKeysOf(pod) : [])),
      watch(storageclasses, openKeys),
      watchNodes(openKeys),
      reads(persistentvolumes),
      reads(namespaces),
    ],
    async reconcile(key, writer) {
      const claim = claims.get(key)
      const storageClass = claim && informers.of(storageclasses).get(classOf(claim))
      if (!claim || !isOpen(claim) || !storageClass || !modeOfClass(storageClass)) return undefined
      const request = { view, writer, claim, storageClass }
      const refusal = refusalOf(claim, storageClass)
      if (refusal) return fail(request, refusal)
      const name = `pvc-${uidOf(claim)}`
      const volume = view.volumes.get(name)
      if (!volume && modeOfClass(storageClass) === 'mirrored' && !view.isUpgraded())
        return fail(request, 'A new mirrored volume waits until the upgrade is confirmed: run skein upgrade confirm')
      // The binder sets this when no existing PersistentVolume fits.
      const { [provisionerAnnotation]: asked, [selectedNodeAnnotation]: selected } = claim.metadata?.annotations ?? {}
      const reason = selected ? undefined : view.podsOfClaim(key).map(refusalOfScheduler).find(Boolean)
      if (reason) writer.event(claim, 'Normal', 'WaitForPodScheduled', reason)
      if (asked !== volumeDriver) return undefined
      return volume ? finish(request, volume) : create(request, name)
    },
  }
}

function refusalOf({ spec }: PersistentVolumeClaim, storageClass: StorageClass): string | undefined {
  const name = nameOf(storageClass)
  const [problem] = readClass(storageClass).problems
  if (problem) return `The StorageClass ${name} is invalid: ${problem.field}: ${problem.message}`
  if (spec?.volumeMode === 'Block') return `The class ${name} does not support block volumes: use volumeMode Filesystem`
  if (spec?.selector)
    return 'A PVC with a selector binds only to an existing PersistentVolume of its class: name the class of that volume, or remove spec.selector for a new one'
  if (spec?.volumeAttributesClassName)
    return `The class ${name} has no attributes: remove spec.volumeAttributesClassName`
  return undefined
}

function fail({ writer, claim }: Request, message: string): undefined {
  writer.event(claim, 'Warning', 'ProvisioningFailed', message)
  return undefined
}

/** Servers publish their support only once the cluster uses replicated volumes, so the first volume can be ahead of them. */
function isSupportKnown({ context }: VolumeView, site: string | undefined): boolean {
  const servers = context.informers
    .of(nodes)
    .list()
    .filter((node) => siteOf(node) === site && !isEdgeNode(node))
  return servers.every(({ metadata }) => metadata?.annotations?.[volumeSupportAnnotation])
}

/** Only the scheduler knows which nodes a pod may use, so its reason is repeated on the PVC. */
function refusalOfScheduler(pod: Pod): string | undefined {
  const scheduled = pod.spec?.nodeName ? undefined : pod.status?.conditions?.find(({ type }) => type === 'PodScheduled')
  return scheduled?.reason === 'Unschedulable'
    ? `The pod ${nameOf(pod)} is not scheduled: ${scheduled.message}`
    : undefined
}

async function create(request: Request, name: string): Promise<number | undefined> {
  const { view, writer, claim, storageClass } = request
  const resolved = await resolveDataSource(view.context.client, claim)
  if ('waiting' in resolved) return fail(request, resolved.waiting) ?? retryMs
  const { source } = resolved
  const fixed = volumeFor(claim, storageClass, name, '', source)
  const origin = source && 'volume' in source ? view.volumes.get(source.volume) : undefined
  chooseFilesystem(fixed.spec, origin?.spec, view.isUpgraded())
  Object.assign(fixed.spec, await view.contentOf(origin))
  const primary = await primaryFor(request, fixed)
  if (!primary) return retryMs
  const changesMode = prefersMirror(storageClass)
  fixed.status.primary = primary
  const volume = changesMode ? withMirrorPreference(fixed) : fixed
  await writer.create(replicatedVolumes, {
    ...withSingleServerMark(view.context, volume, claim),
    status: { ...volume.status, provisioning: true },
  })
  writer.event(
    claim,
    'Normal',
    'Provisioning',
    `Creating the ${changesMode ? 'protected' : volume.spec.mode} volume ${name} on ${primary}`,
  )
  return undefined
}

/** For how much longer the volume is withheld from its pods, so that their first write is mirrored. */
function mirrorDueInMs(view: VolumeView, volume: ReplicatedVolume): number {
  const { spec, status } = volume
  if ((spec.mode !== 'mirrored' && !spec.prefersMirror) || status.mirror?.state === 'current') return 0
  const facts = view.nodes(nameOf(volume))
  const isComing = place(status, spec, facts).mirror || !isSupportKnown(view, facts.get(status.primary)?.site)
  const ageMs = Math.abs(view.context.clock.nowMs() - creationTimeMs(volume))
  return isComing ? mirrorWaitMs - ageMs : 0
}

async function finish(request: Request, volume: ReplicatedVolume): Promise<number | undefined> {
  const { view, writer, claim, storageClass } = request
  const { status } = volume
  if (!status.provisioning || status.trashedAt || view.persistentVolumeOf(volume)) return undefined
  if (status.populated) {
    const waitMs = mirrorDueInMs(view, volume)
    if (waitMs > 0) return waitMs
    if (wantsShare(volume, claim) && !volume.spec.share) {
      const obstacle = sharingObstacle(view, volume)
      // No pod may mount the volume before it is shared.
      if (!obstacle) return retryMs
      writer.event(claim, 'Warning', 'SingleNodeAccess', `All pods that use this PVC run on the same node: ${obstacle}`)
    }
    const persistent = persistentVolumeFor(claim, volume, storageClass.reclaimPolicy)
    await writer.create(persistentvolumes, withScratchMark(persistent, claim))
    writer.event(claim, 'Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${nameOf(volume)}`)
    return undefined
  }
  if (view.nodes().get(status.primary)?.health === 'ready') return undefined
  // There is no data yet, so another node can begin again.
  const primary = await primaryFor(request, volume)
  const firstEpoch = status.epoch + 1
  if (primary) await writeState(writer, volume, { ...withPrimary(status, primary, firstEpoch), firstEpoch })
  return undefined
}

/** If the scheduler's choice cannot hold the volume, the scheduler is asked for another node. */
async function primaryFor(request: Request, volume: ReplicatedVolume): Promise<string | undefined> {
  const { view, writer, claim, storageClass } = request
  const { spec } = volume
  const { filesystem = 'btrfs', contentBytes } = spec
  const facts = view.nodes(nameOf(volume))
  const { [selectedNodeAnnotation]: selected, ...annotations } = claim.metadata?.annotations ?? {}
  const boundSite = boundSiteOf(view.context.informers.of(namespaces).get(spec.claim.namespace))
  const isInSite = ({ site }: NodeFacts): boolean => boundSite === undefined || site === boundSite
  const needs = `The volume needs a ready node${boundSite ? ` in site ${boundSite}` : ''} that supports ${spec.mode} volumes with ${filesystem} and has ${sizeText(roomBytesFor(spec))} free`
  if (selected) {
    const node = facts.get(selected)
    if (node && isInSite(node) && canHold(node, spec)) return selected
    annotations[imageNeedsAnnotation] = JSON.stringify({ filesystem, contentBytes })
    await writer.update(persistentvolumeclaims, withMetadata(claim, { annotations }))
    return fail(request, `${needs}, unlike ${selected}`)
  }
  if (waitsForConsumer(storageClass)) return undefined
  const allowed = view.context.informers
    .of(nodes)
    .list()
    .filter((node) => isInAllowedTopology(storageClass, node))
  const candidates = allowed.flatMap((node) => facts.get(nameOf(node)) ?? []).filter(isInSite)
  // A clone stays in the site of its source if it can.
  const source = spec.source && 'volume' in spec.source ? view.volumes.get(spec.source.volume) : undefined
  const near = source ? candidates.filter(({ site }) => site === facts.get(source.status.primary)?.site) : []
  return (
    choosePrimary(spec, near) ??
    choosePrimary(spec, candidates) ??
    fail(request, `${needs}: see skein check, and confirm an upgrade that waits for that`)
  )
}
