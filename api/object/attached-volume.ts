/** Names on which nodes, the attach controller and the sidecars of storage drivers agree. */
import { createHash } from 'node:crypto'

interface DriverVolume {
  driver: string
  volumeHandle: string
}

/** On a Node that leaves attaching to the controller. */
export const managedAttachAnnotation = 'volumes.kubernetes.io/controller-managed-attach-detach'

/** As `volumesInUse` and `volumesAttached` of a Node have it. */
export const uniqueVolumeName = ({ driver, volumeHandle }: DriverVolume): string =>
  `kubernetes.io/csi/${driver}^${volumeHandle}`

/** Of the VolumeAttachment. */
export const attachmentName = ({ driver, volumeHandle }: DriverVolume, nodeName: string): string =>
  `csi-${createHash('sha256').update(`${volumeHandle}${driver}${nodeName}`).digest('hex')}`
