/** To which nodes a driver's volume is attached. Pure. Source: k8s.io/kubernetes/pkg/controller/volume/attachdetach. */
import { managedAttachAnnotation } from '../../../../api/object/attached-volume.ts'
import type { Node, PersistentVolume, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { VolumeAttachment } from '../../../../api/schema/generated/types/storage-v1.ts'
import { isDeleting } from '../../object/meta.ts'

/** How long a node that is not ready may keep a volume that none of its pods needs. */
export const maxWaitForUnmountMs = 6 * 60_000
/**
 * How long an attachment is kept after its driver declares that it needs none, because a mount in progress may rely on
 * it.
 */
export const maxWaitForMountMs = 60_000

export interface VolumeUse {
  pod: Pod
  volume: PersistentVolume
}

export interface AttachmentView {
  /** See uniqueVolumeName. */
  name: string
  /** By pods that have a node and have not ended, the oldest first. */
  uses: readonly VolumeUse[]
  attachments: readonly VolumeAttachment[]
  node(name: string): Node | undefined
  /** False once its driver says that it attaches nothing. */
  isAttaching(attachment: VolumeAttachment): boolean
  /** For how long no pod has needed it. */
  idleMs(attachment: VolumeAttachment): number
}

export interface AttachmentPlan {
  attach: VolumeUse[]
  detach: VolumeAttachment[]
  /** They wait for another node to give the volume up. */
  blocked: VolumeUse[]
}

export function planAttachments(view: AttachmentView): AttachmentPlan {
  const { uses, attachments } = view
  const detach = attachments.filter((one) => !isDeleting(one) && !isNeeded(one, uses) && isGivenUp(one, view))
  const plan: AttachmentPlan = { attach: [], detach, blocked: [] }
  // One that is being detached counts until the driver says that it is.
  const holders = new Set(attachments.map(({ spec }) => spec.nodeName))
  for (const use of uses) {
    const nodeName = use.pod.spec!.nodeName!
    const isManaged = view.node(nodeName)?.metadata?.annotations?.[managedAttachAnnotation] !== undefined
    if (holders.has(nodeName) || !isManaged || isDeleting(use.pod)) continue
    const isForMany = use.volume.spec!.accessModes?.some((mode) => mode.endsWith('Many'))
    if (holders.size > 0 && !isForMany) plan.blocked.push(use)
    else {
      plan.attach.push(use)
      holders.add(nodeName)
    }
  }
  return plan
}

export const isNeeded = ({ spec }: VolumeAttachment, uses: readonly VolumeUse[]): boolean =>
  uses.some(({ pod }) => pod.spec!.nodeName === spec.nodeName)

/** A node that is well keeps a volume for as long as it says that it has it mounted. */
function isGivenUp(attachment: VolumeAttachment, view: AttachmentView): boolean {
  const { spec, status } = view.node(attachment.spec.nodeName) ?? {}
  if (!view.isAttaching(attachment)) return view.idleMs(attachment) >= maxWaitForMountMs
  if (!status?.volumesInUse?.includes(view.name)) return true
  if (spec?.taints?.some(({ key }) => key === 'node.kubernetes.io/out-of-service')) return true
  const isReady = status.conditions?.some((one) => one.type === 'Ready' && one.status === 'True')
  return !isReady && view.idleMs(attachment) >= maxWaitForUnmountMs
}
