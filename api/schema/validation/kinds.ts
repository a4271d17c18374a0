/** The rules of each built-in kind, each in the file of its kind. A kind without any is checked by its schema and its metadata alone. */

import type { Endpoints } from '../generated/types/core-v1.ts'
import type { EndpointSlice } from '../generated/types/discovery-v1.ts'
import { validateBinding, validateMutatingBinding } from './admissionregistration/binding.ts'
import { validateMutatingPolicy, validateValidatingPolicy } from './admissionregistration/policy.ts'
import { validateWebhooks } from './admissionregistration/webhook-configuration.ts'
import { validateCrd, validateCrdUpdate, validateNewCrd } from './apiextensions/crd.ts'
import { validateApiService } from './apiregistration/api-service.ts'
import { validateSelectorUpdate } from './apps/controlled.ts'
import { validateControllerRevision, validateNewRevision } from './apps/controller-revision.ts'
import { validateDaemonSet } from './apps/daemon-set.ts'
import { validateDeployment } from './apps/deployment.ts'
import { validateReplicaSet } from './apps/replica-set.ts'
import { validateNewStatefulSet, validateStatefulSet, validateStatefulSetUpdate } from './apps/stateful-set.ts'
import {
  validateAutoscalerStatus,
  validateDaemonSetStatus,
  validateDeploymentStatus,
  validateReplicaSetStatus,
  validateStatefulSetStatus,
} from './apps/status.ts'
import { validateAutoscaler } from './autoscaling/autoscaler.ts'
import { validateCronJob, validateNewCronJob } from './batch/cron-job.ts'
import { validateJob, validateJobUpdate } from './batch/job.ts'
import { validatePodRequest, validatePodRequestStatus } from './certificates/pod-request.ts'
import { anyName, validateSigningRequest } from './certificates/signing-request.ts'
import { validateTrustBundle } from './certificates/trust-bundle.ts'
import { validateLease } from './coordination/lease.ts'
import { validateConfigMap } from './core/config-map.ts'
import { validateEndpoints } from './core/endpoints.ts'
import { validateEvent, validateNewStrictEvent, validateStrictEvent, validateStrictEventUpdate } from './core/event.ts'
import { validateLimitRange } from './core/limit-range.ts'
import { validateNamespace, validateNamespaceStatus } from './core/namespace.ts'
import { validateNode, validateNodeStatus, validateNodeUpdate } from './core/node.ts'
import { validateVolume, validateVolumeUpdate } from './core/persistent-volume.ts'
import { validatePvc, validatePvcStatus, validatePvcUpdate } from './core/persistent-volume-claim.ts'
import { validateReplicationController } from './core/replication-controller.ts'
import { validateQuotaStatus, validateResourceQuota, validateResourceQuotaUpdate } from './core/resource-quota.ts'
import { validateSecret, validateSecretUpdate } from './core/secret.ts'
import { serviceRoute, validateService, validateServiceStatus, validateServiceUpdate } from './core/service.ts'
import { validateEndpointSlice } from './discovery/endpoint-slice.ts'
import { validateFlowSchema } from './flowcontrol/flow-schema.ts'
import { validatePriorityLevel } from './flowcontrol/priority-level.ts'
import { validateFlowStatus } from './flowcontrol/status.ts'
import { validateIngress, validateIngressStatus, validateNewIngress } from './networking/ingress.ts'
import { validateIngressClass } from './networking/ingress-class.ts'
import { validateNetworkPolicy } from './networking/network-policy.ts'
import { validateIpAddress, validateServiceCidr, validateServiceCidrUpdate } from './networking/service-cidr.ts'
import { validateRuntimeClass } from './node/runtime-class.ts'
import { validateNewPod, validatePod, validatePodTemplate } from './pod/pod.ts'
import { validatePodStatus } from './pod/pod-status.ts'
import { validatePodUpdate } from './pod/pod-update.ts'
import { validateDisruptionBudget, validateDisruptionBudgetStatus } from './policy/disruption-budget.ts'
import { validateClusterRole, validateRole, validateRoleBinding, validateRoleBindingUpdate } from './rbac/role.ts'
import { validateResourceClaim as validateDeviceClaim, validateResourceClaimTemplate } from './resource/claim.ts'
import { validateDeviceClass } from './resource/device-class.ts'
import { validateResourceSlice } from './resource/slice.ts'
import { validateTaintRule, validateTaintRuleStatus } from './resource/taint-rule.ts'
import { canonicalAddress } from './rule/address.ts'
import type { FieldErrors } from './rule/field-error.ts'
import { dnsLabel, pathSegment } from './rule/format.ts'
import { immutable, type Rules } from './rule/rules.ts'
import { validateNewPriorityClass, validatePriorityClassUpdate } from './scheduling/priority-class.ts'
import { validateCsiDriver, validateCsiDriverUpdate } from './storage/csi-driver.ts'
import { validateCsiNode, validateCsiNodeUpdate } from './storage/csi-node.ts'
import { validateStorageCapacity, validateStorageCapacityUpdate } from './storage/csi-storage-capacity.ts'
import { validateStorageClass, validateStorageClassUpdate } from './storage/storage-class.ts'
import { validateAttachment, validateAttachmentStatus } from './storage/volume-attachment.ts'
import { validateAttributesClass, validateAttributesClassUpdate } from './storage/volume-attributes-class.ts'
import { validateMigration } from './storagemigration/migration.ts'

const admission = 'admissionregistration.k8s.io'
const rbac = 'rbac.authorization.k8s.io'

/** By group and kind, or group, version and kind where versions differ. */
export const rules: Record<string, Rules> = {
  '/Pod': { validate: validatePod, create: validateNewPod, update: validatePodUpdate, status: validatePodStatus },
  '/Namespace': { name: dnsLabel, validate: validateNamespace, status: validateNamespaceStatus },
  '/Service': {
    name: dnsLabel,
    route: serviceRoute,
    validate: validateService,
    update: validateServiceUpdate,
    status: validateServiceStatus,
  },
  '/Endpoints': { route: ({ subsets }: Endpoints) => subsets, validate: validateEndpoints },
  '/ConfigMap': { validate: validateConfigMap },
  '/Secret': { validate: validateSecret, update: validateSecretUpdate },
  '/Node': { validate: validateNode, update: validateNodeUpdate, status: validateNodeStatus },
  '/Event': { name: pathSegment, anyFinalizer: true, validate: validateEvent },
  'events.k8s.io/Event': {
    validate: validateStrictEvent,
    create: validateNewStrictEvent,
    update: validateStrictEventUpdate,
  },
  '/LimitRange': { validate: validateLimitRange },
  '/ResourceQuota': {
    validate: validateResourceQuota,
    update: validateResourceQuotaUpdate,
    status: validateQuotaStatus,
  },
  '/ReplicationController': { validate: validateReplicationController, status: validateReplicaSetStatus },
  '/PodTemplate': {
    validate: (object: { template?: object }, errors: FieldErrors) => {
      validatePodTemplate(object.template ?? {}, 'template', errors)
    },
  },
  '/PersistentVolumeClaim': { validate: validatePvc, update: validatePvcUpdate, status: validatePvcStatus },
  '/PersistentVolume': { validate: validateVolume, update: validateVolumeUpdate },
  'apps/Deployment': { validate: validateDeployment, update: validateSelectorUpdate, status: validateDeploymentStatus },
  'apps/ReplicaSet': { validate: validateReplicaSet, update: validateSelectorUpdate, status: validateReplicaSetStatus },
  'apps/DaemonSet': { validate: validateDaemonSet, update: validateSelectorUpdate, status: validateDaemonSetStatus },
  'apps/StatefulSet': {
    validate: validateStatefulSet,
    create: validateNewStatefulSet,
    update: validateStatefulSetUpdate,
    status: validateStatefulSetStatus,
  },
  'apps/ControllerRevision': {
    validate: validateControllerRevision,
    create: validateNewRevision,
    update: immutable('data'),
  },
  'batch/Job': { validate: validateJob, update: validateJobUpdate },
  'batch/CronJob': { validate: validateCronJob, create: validateNewCronJob },
  'autoscaling/HorizontalPodAutoscaler': { validate: validateAutoscaler, status: validateAutoscalerStatus },
  'coordination.k8s.io/Lease': { validate: validateLease },
  'discovery.k8s.io/EndpointSlice': {
    route: ({ endpoints, ports }: EndpointSlice) => [endpoints, ports],
    validate: validateEndpointSlice,
    update: immutable('addressType'),
  },
  'policy/PodDisruptionBudget': {
    name: pathSegment,
    validate: validateDisruptionBudget,
    status: validateDisruptionBudgetStatus,
  },
  'scheduling.k8s.io/PriorityClass': {
    create: validateNewPriorityClass,
    update: validatePriorityClassUpdate,
  },
  'flowcontrol.apiserver.k8s.io/FlowSchema': { validate: validateFlowSchema, status: validateFlowStatus },
  'flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration': {
    validate: validatePriorityLevel,
    status: validateFlowStatus,
  },
  'networking.k8s.io/NetworkPolicy': { validate: validateNetworkPolicy },
  'networking.k8s.io/Ingress': { validate: validateIngress, create: validateNewIngress, status: validateIngressStatus },
  'networking.k8s.io/IngressClass': { validate: validateIngressClass, update: immutable('spec.controller') },
  'networking.k8s.io/IPAddress': {
    name: canonicalAddress,
    validate: validateIpAddress,
    update: immutable('spec.parentRef'),
  },
  'networking.k8s.io/ServiceCIDR': { create: validateServiceCidr, update: validateServiceCidrUpdate },
  'node.k8s.io/RuntimeClass': { validate: validateRuntimeClass, update: immutable('handler') },
  'resource.k8s.io/DeviceClass': { validate: validateDeviceClass },
  'resource.k8s.io/DeviceTaintRule': { validate: validateTaintRule, status: validateTaintRuleStatus },
  'resource.k8s.io/ResourceClaim': { create: validateDeviceClaim, update: immutable('spec') },
  'resource.k8s.io/ResourceClaimTemplate': { validate: validateResourceClaimTemplate, update: immutable('spec') },
  'resource.k8s.io/ResourceSlice': {
    validate: validateResourceSlice,
    update: immutable('spec.pool.name', 'spec.driver', 'spec.nodeName'),
  },
  'storage.k8s.io/CSIDriver': { validate: validateCsiDriver, update: validateCsiDriverUpdate },
  'storage.k8s.io/CSINode': { validate: validateCsiNode, update: validateCsiNodeUpdate },
  'storage.k8s.io/CSIStorageCapacity': { validate: validateStorageCapacity, update: validateStorageCapacityUpdate },
  'storage.k8s.io/StorageClass': { validate: validateStorageClass, update: validateStorageClassUpdate },
  'storage.k8s.io/VolumeAttachment': {
    validate: validateAttachment,
    update: immutable('spec'),
    status: validateAttachmentStatus,
  },
  'storage.k8s.io/VolumeAttributesClass': { validate: validateAttributesClass, update: validateAttributesClassUpdate },
  [`${rbac}/Role`]: { name: pathSegment, validate: validateRole },
  [`${rbac}/ClusterRole`]: { name: pathSegment, validate: validateClusterRole },
  [`${rbac}/RoleBinding`]: {
    name: pathSegment,
    validate: validateRoleBinding(true),
    update: validateRoleBindingUpdate,
  },
  [`${rbac}/ClusterRoleBinding`]: {
    name: pathSegment,
    validate: validateRoleBinding(false),
    update: validateRoleBindingUpdate,
  },
  [`${admission}/MutatingWebhookConfiguration`]: { validate: validateWebhooks },
  [`${admission}/ValidatingWebhookConfiguration`]: { validate: validateWebhooks },
  [`${admission}/MutatingAdmissionPolicy`]: { validate: validateMutatingPolicy },
  [`${admission}/ValidatingAdmissionPolicy`]: { validate: validateValidatingPolicy },
  [`${admission}/MutatingAdmissionPolicyBinding`]: { validate: validateMutatingBinding },
  [`${admission}/ValidatingAdmissionPolicyBinding`]: { validate: validateBinding },
  'apiextensions.k8s.io/CustomResourceDefinition': {
    validate: validateCrd,
    create: validateNewCrd,
    update: validateCrdUpdate,
  },
  'certificates.k8s.io/CertificateSigningRequest': {
    name: anyName,
    validate: validateSigningRequest,
    update: immutable('spec.request', 'spec.signerName', 'spec.usages'),
  },
  'certificates.k8s.io/ClusterTrustBundle': {
    name: anyName,
    validate: validateTrustBundle,
    update: immutable('spec.signerName'),
  },
  'certificates.k8s.io/PodCertificateRequest': {
    create: validatePodRequest,
    update: immutable('spec'),
    status: validatePodRequestStatus,
  },
  'storagemigration.k8s.io/StorageVersionMigration': { validate: validateMigration, update: immutable('spec') },
  'apiregistration.k8s.io/APIService': { name: pathSegment, validate: validateApiService },
}
