import type { LivenessRecorder } from '../../../api/object/node-lease.ts'
import type { ClusterAuthority } from '../controller-runtime/cluster-authority.ts'
import type { ControlContext } from '../controller-runtime/context.ts'
import type { ControllerDefinition } from '../controller-runtime/controller.ts'
import { extensionAuthenticationController } from './apiservice/authentication.ts'
import { apiServiceAvailabilityController } from './apiservice/availability.ts'
import { apiServiceRegistrationController } from './apiservice/registration.ts'
import { autoscalingController } from './autoscaling/controller.ts'
import { certificateController } from './certificate/controller.ts'
import { clusterRoleAggregationController } from './cluster-role-aggregation.ts'
import { customResourceDefinitionController } from './crd/controller.ts'
import { cronJobController } from './cronjob/controller.ts'
import { daemonSetController } from './daemonset/controller.ts'
import { deploymentController } from './deployment/controller.ts'
import { podDeviceClaimsController } from './device/pod-claims.ts'
import { deviceReleaseController } from './device/release.ts'
import { deviceTaintEvictionController, type EvictedByRules } from './device/taint-eviction.ts'
import { taintRuleStatusController } from './device/taint-rule-status.ts'
import { disruptionController } from './disruption/controller.ts'
import { apiServersController } from './endpoints/api-servers.ts'
import { endpointsController } from './endpoints/controller.ts'
import { endpointSliceController } from './endpointslice/controller.ts'
import { endpointSliceMirroringController } from './endpointslice/mirroring.ts'
import { flowControlController } from './flow-control.ts'
import { jobController } from './job/controller.ts'
import { ttlAfterFinishedController } from './job/ttl.ts'
import { namespaceController } from './namespace/controller.ts'
import { nodeLifecycleController } from './node/controller.ts'
import { givenUpPodsController } from './node/given-up-pods.ts'
import { type LeaderRenewal, leaseRenewalController } from './node/lease-renewal.ts'
import { taintEvictionController } from './node/taint-eviction.ts'
import { podGcController } from './pod-gc.ts'
import { policyStatusController } from './policy-status.ts'
import { replicaSetController, replicationController } from './replicaset/controller.ts'
import { rootCaController } from './root-ca.ts'
import { serviceAccountController } from './service-account.ts'
import { serviceAccountTokenController } from './service-account-token.ts'
import { serviceCidrController } from './service-cidr.ts'
import { statefulSetController } from './statefulset/controller.ts'
import { StorageMigrationController } from './storage-migration.ts'
import { AttachController } from './volume/attach-controller.ts'
import { attributesClassProtectionController } from './volume/class-protection.ts'
import { volumeController } from './volume/controller.ts'
import { ephemeralVolumeController } from './volume/ephemeral.ts'
import { claimProtectionController, volumeProtectionController } from './volume/protection.ts'

/** What some controllers need beside the context. */
export interface ControllerSettings {
  clusterCaPem: string
  /** Absent: nobody signs requests for certificates or looks for servers of extensions. */
  authority?: ClusterAuthority
  /** See ControlOptions. */
  autoscalerSyncMs?: number
  /** See ControlOptions. */
  liveness?: LivenessRecorder
}

/** All of the leader's controllers that are declared as a ControllerDefinition. */
export function controllerDefinitions(context: ControlContext, settings: ControllerSettings): ControllerDefinition[] {
  const evictedByRules: EvictedByRules = new Map()
  const renewal: LeaderRenewal = {}
  return [
    deploymentController(context),
    replicaSetController(context),
    replicationController(context),
    endpointSliceController(context),
    endpointSliceMirroringController(context),
    endpointsController(context),
    apiServersController(context),
    namespaceController(context, settings.authority),
    serviceAccountController(context),
    serviceAccountTokenController(context, settings.clusterCaPem, settings.authority?.isFormerTokenKey),
    rootCaController(context, settings.clusterCaPem),
    podGcController(context),
    nodeLifecycleController(context, renewal),
    ...(settings.liveness ? [leaseRenewalController(context, renewal, settings.liveness)] : []),
    taintEvictionController(context),
    givenUpPodsController(context),
    podDeviceClaimsController(context),
    deviceReleaseController(context),
    deviceTaintEvictionController(context, evictedByRules),
    taintRuleStatusController(context, evictedByRules),
    statefulSetController(context),
    daemonSetController(context),
    jobController(context),
    ttlAfterFinishedController(context),
    cronJobController(context),
    disruptionController(context),
    volumeController(context),
    new AttachController(context),
    ephemeralVolumeController(context),
    claimProtectionController(context),
    volumeProtectionController(context),
    attributesClassProtectionController(context),
    clusterRoleAggregationController(context),
    flowControlController(context),
    serviceCidrController(context),
    customResourceDefinitionController(context),
    new StorageMigrationController(context),
    apiServiceRegistrationController(context),
    policyStatusController(context),
    autoscalingController(context, settings.authority?.readMetrics, settings.autoscalerSyncMs),
    ...(settings.authority ? ofAuthority(context, settings.clusterCaPem, settings.authority) : []),
  ]
}

function ofAuthority(
  context: ControlContext,
  clusterCaPem: string,
  authority: ClusterAuthority,
): ControllerDefinition[] {
  return [
    certificateController(context, authority),
    apiServiceAvailabilityController(context, authority),
    extensionAuthenticationController(context, clusterCaPem, authority),
  ]
}
