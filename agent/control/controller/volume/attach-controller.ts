import { attachmentName, managedAttachAnnotation, uniqueVolumeName } from '../../../../api/object/attached-volume.ts'
import { isEqualJson } from '../../../../api/object/json-value.ts'
import { volumeDriver } from '../../../../api/object/volume-kind.ts'
import {
  csidrivers,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  volumeattachments,
} from '../../../../api/schema/generated/resources.ts'
import type { Node, PersistentVolume, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { VolumeAttachment } from '../../../../api/schema/generated/types/storage-v1.ts'
import type { ControlContext } from '../../controller-runtime/context.ts'
import { type ControllerDefinition, type Watch, watch } from '../../controller-runtime/controller.ts'
import type { Writer } from '../../controller-runtime/writer.ts'
import { byCreation, isDeleting, keyFor, keyOf, nameOf, namespaceOf, uidOf } from '../../object/meta.ts'
import { isFinished } from '../../object/pod.ts'
import { claimNamesOf } from '../../object/pod-pvcs.ts'
import { isBoundTo } from '../../object/volume-match.ts'
import { isNeeded, planAttachments, type VolumeUse } from './attachment.ts'

/** Names the volume of an attachment, also once its PersistentVolume or Node is gone. */
const volumeAnnotation = 'skein/volume'
const waitingCheckMs = 30_000
const attacherPatienceMs = 120_000

const keysOfVolume = (volume?: PersistentVolume) => (volume?.spec?.csi ? [uniqueVolumeName(volume.spec.csi)] : [])
const keysOfAttachment = ({ metadata }: VolumeAttachment) => [metadata?.annotations?.[volumeAnnotation] ?? []].flat()
const claimKeysOf = (pod: Pod) => claimNamesOf(pod).map((name) => keyFor(namespaceOf(pod), name))
const attachedTo = ({ status }: Node) => (status?.volumesAttached ?? []).map(({ name }) => name)

/** Asks drivers, by VolumeAttachments, to attach volumes to the nodes of their pods. Keys are unique names of volumes. */
export class AttachController implements ControllerDefinition {
  readonly name = 'attachdetach-controller'
  /** Several volumes are listed in one Node. */
  readonly concurrency = 1
  readonly watches: Watch[]
  readonly #context: ControlContext
  /** By uid of the attachment. A new leader counts anew. */
  readonly #idleSinceMs = new Map<string, number>()

  constructor(context: ControlContext) {
    this.#context = context
    const claims = context.informers.of(persistentvolumeclaims)
    const volumes = context.informers.of(persistentvolumes)
    const keysOfClaim = (key: string) => keysOfVolume(volumes.get(claims.get(key)?.spec?.volumeName ?? ''))
    const keysOfAny = (one: VolumeAttachment) => [
      ...keysOfAttachment(one),
      ...keysOfVolume(volumes.get(one.spec.source.persistentVolumeName ?? '')),
    ]
    const all = () => volumes.list().flatMap(keysOfVolume)
    const standing = ({ metadata, spec }: Node) => [metadata?.annotations?.[managedAttachAnnotation], spec?.taints]
    const changed = (before: string[] = [], now: string[] = []) => new Set(before).symmetricDifference(new Set(now))
    this.watches = [
      watch(pods, (pod: Pod) => claimKeysOf(pod).flatMap(keysOfClaim)),
      watch(persistentvolumeclaims, (claim) => keysOfClaim(keyOf(claim))),
      watch(persistentvolumes, keysOfVolume),
      watch(csidrivers, all),
      {
        ...watch(volumeattachments, keysOfAny),
        deleted: (attachment) => {
          this.#idleSinceMs.delete(uidOf(attachment))
          return keysOfAny(attachment as VolumeAttachment)
        },
      },
      {
        ...watch(nodes, all),
        updated: (before: Node, now: Node) => [
          ...(isEqualJson(standing(before), standing(now)) ? [] : all()),
          ...changed(before.status?.volumesInUse, now.status?.volumesInUse),
          ...changed(attachedTo(before), attachedTo(now)),
        ],
      },
    ]
  }

  readonly reconcile = async (name: string, writer: Writer): Promise<number | undefined> => {
    const { informers, clock } = this.#context
    const uses = this.#usesOf(name)
    const attachments = this.#attachmentsOf(name)
    const known = new Map(
      informers
        .of(nodes)
        .list()
        .map((node) => [nameOf(node), node]),
    )
    for (const attachment of attachments) {
      if (isNeeded(attachment, uses)) this.#idleSinceMs.delete(uidOf(attachment))
      else if (!this.#idleSinceMs.has(uidOf(attachment))) this.#idleSinceMs.set(uidOf(attachment), clock.monotonicMs())
    }
    const idleMs = (attachment: VolumeAttachment) => clock.monotonicMs() - this.#idleSinceMs.get(uidOf(attachment))!
    const isAttaching = ({ spec }: VolumeAttachment) =>
      informers.of(csidrivers).get(spec.attacher)?.spec.attachRequired !== false
    const plan = planAttachments({
      name,
      uses,
      attachments,
      idleMs,
      isAttaching,
      node: (nodeName) => known.get(nodeName),
    })
    const usable = attachments.filter((one) => one.status?.attached && !isDeleting(one) && !plan.detach.includes(one))
    // Before it is detached, and upon the Node that was judged: this fails when the node has begun to use the volume since.
    for (const node of known.values()) {
      const isAttached = usable.some(({ spec }) => spec.nodeName === nameOf(node))
      if (isAttached === attachedTo(node).includes(name)) continue
      const others = node.status?.volumesAttached?.filter((one) => one.name !== name) ?? []
      const volumesAttached = isAttached ? [...others, { name, devicePath: '' }] : others
      await writer.updateStatus(nodes, { ...node, status: { ...node.status, volumesAttached } })
      for (const { pod, volume } of isAttached ? usesOn(nameOf(node), uses) : []) {
        writer.event(
          pod,
          'Normal',
          'SuccessfulAttachVolume',
          `AttachVolume.Attach succeeded for volume "${nameOf(volume)}" `,
        )
      }
    }
    for (const attachment of plan.detach) await writer.delete(volumeattachments, attachment)
    for (const use of plan.attach) await writer.create(volumeattachments, attachmentFor(use))
    for (const { pod, volume } of plan.blocked) {
      const why = "Volume is already exclusively attached to one node and can't be attached to another"
      writer.event(pod, 'Warning', 'FailedAttachVolume', `Multi-Attach error for volume "${nameOf(volume)}" ${why}`)
    }
    for (const attachment of attachments) tellFailure(attachment, uses, clock.nowMs(), writer)
    const isWaiting = attachments.some((one) => !isDeleting(one) && !(one.status?.attached && isNeeded(one, uses)))
    return isWaiting ? waitingCheckMs : undefined
  }

  /** Indexes are made by the first volume of a driver: other clusters keep none. */
  #usesOf(name: string): VolumeUse[] {
    const { informers } = this.#context
    const volumes = informers.indexed(persistentvolumes, 'unique name', keysOfVolume).byIndex('unique name', name)
    const uses = volumes.flatMap((volume) => {
      const { csi, claimRef } = volume.spec!
      if (csi!.driver === volumeDriver) return []
      if (informers.of(csidrivers).get(csi!.driver)?.spec.attachRequired === false) return []
      const claim = informers.of(persistentvolumeclaims).get(keyFor(claimRef?.namespace, claimRef?.name ?? ''))
      if (!claim || !isBoundTo(volume, claim) || claim.spec?.volumeName !== nameOf(volume)) return []
      const users = informers.indexed(pods, 'claim key', claimKeysOf).byIndex('claim key', keyOf(claim))
      return users.filter((pod) => pod.spec?.nodeName && !isFinished(pod)).map((pod) => ({ pod, volume }))
    })
    return uses.sort((one, other) => byCreation(one.pod, other.pod))
  }

  /** Also those of the right name that somebody else has made, such as a restore from another Kubernetes. */
  #attachmentsOf(name: string): VolumeAttachment[] {
    const { informers } = this.#context
    const all = informers.indexed(volumeattachments, 'unique name', keysOfAttachment)
    const [volume] = informers.of(persistentvolumes).byIndex('unique name', name)
    const named = informers
      .of(nodes)
      .list()
      .flatMap((node) => (volume && all.get(attachmentName(volume.spec!.csi!, nameOf(node)))) ?? [])
    return [...new Map([...all.byIndex('unique name', name), ...named].map((one) => [nameOf(one), one])).values()]
  }
}

const usesOn = (nodeName: string, uses: readonly VolumeUse[]) =>
  uses.filter(({ pod }) => pod.spec!.nodeName === nodeName)

function attachmentFor({ pod, volume }: VolumeUse): VolumeAttachment {
  const [csi, nodeName] = [volume.spec!.csi!, pod.spec!.nodeName!]
  return {
    metadata: { name: attachmentName(csi, nodeName), annotations: { [volumeAnnotation]: uniqueVolumeName(csi) } },
    spec: { attacher: csi.driver, nodeName, source: { persistentVolumeName: nameOf(volume) } },
  }
}

function tellFailure(
  { metadata, spec, status }: VolumeAttachment,
  uses: readonly VolumeUse[],
  nowMs: number,
  writer: Writer,
): void {
  const isLate = nowMs - Date.parse(metadata!.creationTimestamp!) >= attacherPatienceMs
  if (status?.attached || !(isLate || status?.attachError)) return
  for (const { pod, volume } of usesOn(spec.nodeName, uses)) {
    const late = `timed out waiting for external-attacher of ${spec.attacher} CSI driver to attach volume ${volume.spec!.csi!.volumeHandle}`
    const message = `AttachVolume.Attach failed for volume "${nameOf(volume)}" : ${status?.attachError?.message ?? late}`
    writer.event(pod, 'Warning', 'FailedAttachVolume', message)
  }
}
