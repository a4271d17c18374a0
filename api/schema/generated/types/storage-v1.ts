// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { PersistentVolumeSpec, TopologySelectorTerm } from './core-v1.ts'
import type { LabelSelector, ListMeta, ObjectMeta } from './meta-v1.ts'

/** CSIDriver captures information about a Container Storage Interface (CSI) volume driver deployed on the cluster. */
export interface CSIDriver {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'CSIDriver'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec represents the specification of the CSI Driver. */
  spec: CSIDriverSpec
}

/** CSIDriverList is a collection of CSIDriver objects. */
export interface CSIDriverList {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'CSIDriverList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** items is the list of CSIDriver */
  items: CSIDriver[]
}

/** CSIDriverSpec is the specification of a CSIDriver. */
export interface CSIDriverSpec {
  /** attachRequired indicates this CSI volume driver requires an attach operation (because it implements the CSI ControllerPublishVolume() method), and that the Kubernetes attach detach controller should call the attach volume interface which checks the volumeattachment status and waits until the volume is attached before proceeding to mounting. */
  attachRequired?: boolean
  /** podInfoOnMount indicates this CSI volume driver requires additional pod information (like podName, podUID, etc.) during mount operations, if set to true. */
  podInfoOnMount?: boolean
  /** volumeLifecycleModes defines what kind of volumes this CSI volume driver supports. */
  volumeLifecycleModes?: string[]
  /** storageCapacity indicates that the CSI volume driver wants pod scheduling to consider the storage capacity that the driver deployment will report by creating CSIStorageCapacity objects with capacity information, if set to true. */
  storageCapacity?: boolean
  /** fsGroupPolicy defines if the underlying volume supports changing ownership and permission of the volume before being mounted. */
  fsGroupPolicy?: string
  /** tokenRequests indicates the CSI driver needs pods' service account tokens it is mounting volume for to do necessary authentication. */
  tokenRequests?: TokenRequest[]
  /** requiresRepublish indicates the CSI driver wants `NodePublishVolume` being periodically called to reflect any possible change in the mounted volume. */
  requiresRepublish?: boolean
  /** seLinuxMount specifies if the CSI driver supports "-o context" mount option. */
  seLinuxMount?: boolean
  /** nodeAllocatableUpdatePeriodSeconds specifies the interval between periodic updates of the CSINode allocatable capacity for this driver. */
  nodeAllocatableUpdatePeriodSeconds?: number
  /** serviceAccountTokenInSecrets is an opt-in for CSI drivers to indicate that service account tokens should be passed via the Secrets field in NodePublishVolumeRequest instead of the VolumeContext field. */
  serviceAccountTokenInSecrets?: boolean
  /** preventPodSchedulingIfMissing indicates that the CSI driver wants to prevent pod scheduling if the CSI driver on the node is missing. */
  preventPodSchedulingIfMissing?: boolean
}

/** CSINode holds information about all CSI drivers installed on a node. */
export interface CSINode {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'CSINode'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec is the specification of CSINode */
  spec: CSINodeSpec
  /** status contains health and status information for the node's storage. */
  status?: CSINodeStatus
}

/** CSINodeDriver holds information about the specification of one CSI driver installed on a node */
export interface CSINodeDriver {
  /** name represents the name of the CSI driver that this object refers to. */
  name: string
  /** nodeID of the node from the driver point of view. */
  nodeID: string
  /** topologyKeys is the list of keys supported by the driver. */
  topologyKeys?: string[]
  /** allocatable represents the volume resources of a node that are available for scheduling. */
  allocatable?: VolumeNodeResources
}

/** CSINodeList is a collection of CSINode objects. */
export interface CSINodeList {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'CSINodeList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** items is the list of CSINode */
  items: CSINode[]
}

/** CSINodeSpec holds information about the specification of all CSI drivers installed on a node */
export interface CSINodeSpec {
  /** drivers is a list of information of all CSI Drivers existing on a node. */
  drivers: CSINodeDriver[]
}

/** CSINodeStatus contains health and status information for storage on a node. */
export interface CSINodeStatus {
  /** storageHealth contains backend health reports for CSI drivers registered on the node. */
  storageHealth?: StorageHealth[]
}

/** CSIStorageCapacity stores the result of one CSI GetCapacity call. */
export interface CSIStorageCapacity {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'CSIStorageCapacity'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** nodeTopology defines which nodes have access to the storage for which capacity was reported. */
  nodeTopology?: LabelSelector
  /** storageClassName represents the name of the StorageClass that the reported capacity applies to. */
  storageClassName: string
  /** capacity is the value reported by the CSI driver in its GetCapacityResponse for a GetCapacityRequest with topology and parameters that match the previous fields. */
  capacity?: string
  /** maximumVolumeSize is the value reported by the CSI driver in its GetCapacityResponse for a GetCapacityRequest with topology and parameters that match the previous fields. */
  maximumVolumeSize?: string
}

/** CSIStorageCapacityList is a collection of CSIStorageCapacity objects. */
export interface CSIStorageCapacityList {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'CSIStorageCapacityList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** items is the list of CSIStorageCapacity objects. */
  items: CSIStorageCapacity[]
}

/** StorageClass describes the parameters for a class of storage for which PersistentVolumes can be dynamically provisioned. */
export interface StorageClass {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'StorageClass'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** provisioner indicates the type of the provisioner. */
  provisioner: string
  /** parameters holds the parameters for the provisioner that should create volumes of this storage class. */
  parameters?: Record<string, string>
  /** reclaimPolicy controls the reclaimPolicy for dynamically provisioned PersistentVolumes of this storage class. */
  reclaimPolicy?: string
  /** mountOptions controls the mountOptions for dynamically provisioned PersistentVolumes of this storage class. */
  mountOptions?: string[]
  /** allowVolumeExpansion shows whether the storage class allow volume expand. */
  allowVolumeExpansion?: boolean
  /** volumeBindingMode indicates how PersistentVolumeClaims should be provisioned and bound. */
  volumeBindingMode?: string
  /** allowedTopologies restrict the node topologies where volumes can be dynamically provisioned. */
  allowedTopologies?: TopologySelectorTerm[]
}

/** StorageClassList is a collection of storage classes. */
export interface StorageClassList {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'StorageClassList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** items is the list of StorageClasses */
  items: StorageClass[]
}

/** StorageHealth contains storage backend health reported by a CSI driver on a node. */
export interface StorageHealth {
  /** name is the CSI driver name, matching CSINodeDriver.name. */
  name: string
  /** healthConditions are the adverse storage backend conditions reported by the CSI driver. */
  healthConditions?: StorageHealthCondition[]
}

/** StorageHealthCondition represents an adverse health condition reported by a CSI driver for its storage backend on a node. */
export interface StorageHealthCondition {
  /** status is the health status category. */
  status: string
  /** reason is a brief CamelCase machine-parseable reason. */
  reason: string
  /** message is a human-readable description. */
  message?: string
  /** accessMode is the access mode affected. */
  accessMode?: string
  /** volumeMode is the volume mode affected. */
  volumeMode?: string
  /** lastTransitionTime is when this condition first appeared at its current state. */
  lastTransitionTime?: string
}

/** TokenRequest contains parameters of a service account token. */
export interface TokenRequest {
  /** audience is the intended audience of the token in "TokenRequestSpec". */
  audience: string
  /** expirationSeconds is the duration of validity of the token in "TokenRequestSpec". */
  expirationSeconds?: number
}

/** VolumeAttachment captures the intent to attach or detach the specified volume to/from the specified node. */
export interface VolumeAttachment {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'VolumeAttachment'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec represents specification of the desired attach/detach volume behavior. */
  spec: VolumeAttachmentSpec
  /** status represents status of the VolumeAttachment request. */
  status?: VolumeAttachmentStatus
}

/** VolumeAttachmentList is a collection of VolumeAttachment objects. */
export interface VolumeAttachmentList {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'VolumeAttachmentList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** items is the list of VolumeAttachments */
  items: VolumeAttachment[]
}

/** VolumeAttachmentSource represents a volume that should be attached. */
export interface VolumeAttachmentSource {
  /** persistentVolumeName represents the name of the persistent volume to attach. */
  persistentVolumeName?: string
  /** inlineVolumeSpec contains all the information necessary to attach a persistent volume defined by a pod's inline VolumeSource. */
  inlineVolumeSpec?: PersistentVolumeSpec
}

/** VolumeAttachmentSpec is the specification of a VolumeAttachment request. */
export interface VolumeAttachmentSpec {
  /** attacher indicates the name of the volume driver that MUST handle this request. */
  attacher: string
  /** source represents the volume that should be attached. */
  source: VolumeAttachmentSource
  /** nodeName represents the node that the volume should be attached to. */
  nodeName: string
}

/** VolumeAttachmentStatus is the status of a VolumeAttachment request. */
export interface VolumeAttachmentStatus {
  /** attached indicates the volume is successfully attached. */
  attached: boolean
  /** attachmentMetadata is populated with any information returned by the attach operation, upon successful attach, that must be passed into subsequent WaitForAttach or Mount calls. */
  attachmentMetadata?: Record<string, string>
  /** attachError represents the last error encountered during attach operation, if any. */
  attachError?: VolumeError
  /** detachError represents the last error encountered during detach operation, if any. */
  detachError?: VolumeError
}

/** VolumeAttributesClass represents a specification of mutable volume attributes defined by the CSI driver. */
export interface VolumeAttributesClass {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'VolumeAttributesClass'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** driverName is the name of the CSI driver This field is immutable. */
  driverName: string
  /** parameters hold volume attributes defined by the CSI driver. */
  parameters?: Record<string, string>
}

/** VolumeAttributesClassList is a collection of VolumeAttributesClass objects. */
export interface VolumeAttributesClassList {
  apiVersion?: 'storage.k8s.io/v1'
  kind?: 'VolumeAttributesClassList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** items is the list of VolumeAttributesClass objects. */
  items: VolumeAttributesClass[]
}

/** VolumeError captures an error encountered during a volume operation. */
export interface VolumeError {
  /** time represents the time the error was encountered. */
  time?: string
  /** message represents the error encountered during Attach or Detach operation. */
  message?: string
  /** errorCode is a numeric gRPC code representing the error encountered during Attach or Detach operations. */
  errorCode?: number
}

/** VolumeNodeResources is a set of resource limits for scheduling of volumes. */
export interface VolumeNodeResources {
  /** count indicates the maximum number of unique volumes managed by the CSI driver that can be used on a node. */
  count?: number
}
