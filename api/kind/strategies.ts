import type { Strategy } from '../resource/definition.ts'
import { atPath, type SelectableFields } from '../resource/selection/filter.ts'
import { admissionPolicyStrategy } from './admission-policy.ts'
import { apiServiceStrategy } from './api-service.ts'
import { certificateRequestStrategy } from './certificate-request.ts'
import { csiDriverStrategy } from './csi-driver.ts'
import { customResourceDefinitionStrategy } from './custom-resource-definition.ts'
import { daemonSetStrategy } from './daemon-set.ts'
import {
  resourceClaimStrategy,
  resourceClaimTemplateStrategy,
  resourceSliceStrategy,
  taintRuleStrategy,
} from './device.ts'
import { endpointSliceStrategy } from './endpoint-slice.ts'
import { disabledInJob, disabledInPod, disabledInWorkload, dropping } from './fields/disabled-fields.ts'
import { configMapStrategy, secretStrategy } from './immutable-data.ts'
import { jobStrategy } from './job.ts'
import { leaseStrategy } from './lease.ts'
import { namespaceStrategy } from './namespace.ts'
import { nodeStrategy } from './node.ts'
import { volumeStrategy } from './persistent-volume.ts'
import { pvcStrategy } from './persistent-volume-claim.ts'
import { podStrategy } from './pod/pod.ts'
import type { ServiceRanges } from './service/allocation.ts'
import { serviceStrategy } from './service/service.ts'
import { serviceAccountStrategy } from './service-account.ts'
import { storageMigrationStrategy } from './storage-migration.ts'

function atPaths(...paths: string[]): SelectableFields {
  return Object.fromEntries(paths.map((path) => [path, atPath(path)]))
}

const hourMs = 3600_000

const referenceFields = ['kind', 'namespace', 'name', 'uid', 'apiVersion', 'resourceVersion', 'fieldPath']

/** Of both groups; events are stored as core's. Upstream: pkg/apis/events/v1/conversion.go. */
const eventFields: Record<'core' | 'events', SelectableFields> = {
  core: {
    ...atPaths(...referenceFields.map((name) => `involvedObject.${name}`), 'reason', 'reportingComponent', 'type'),
    source: (object) => atPath('source.component')(object) || atPath('reportingComponent')(object),
  },
  events: {
    ...Object.fromEntries(referenceFields.map((name) => [`regarding.${name}`, atPath(`involvedObject.${name}`)])),
    ...atPaths('reason', 'type'),
    reportingController: atPath('reportingComponent'),
  },
}

const eventStrategy: Strategy = {
  transactionClass: { main: 'transient' },
  ttlMs: hourMs,
  isMadeByUpdate: true,
  dependents: 'none',
}

/** Kinds whose metadata.generation upstream's strategies maintain. */
const withGeneration = [
  'apps/daemonsets',
  'apps/deployments',
  'apps/replicasets',
  'apps/statefulsets',
  '/replicationcontrollers',
  'batch/jobs',
  'batch/cronjobs',
  'networking.k8s.io/ingresses',
  'networking.k8s.io/networkpolicies',
  'networking.k8s.io/ingressclasses',
  'policy/poddisruptionbudgets',
  'discovery.k8s.io/endpointslices',
  'flowcontrol.apiserver.k8s.io/flowschemas',
  'flowcontrol.apiserver.k8s.io/prioritylevelconfigurations',
  'apiextensions.k8s.io/customresourcedefinitions',
  'scheduling.k8s.io/priorityclasses',
  'admissionregistration.k8s.io/validatingwebhookconfigurations',
  'admissionregistration.k8s.io/mutatingwebhookconfigurations',
  'resource.k8s.io/deviceclasses',
  'admissionregistration.k8s.io/validatingadmissionpolicies',
  'admissionregistration.k8s.io/validatingadmissionpolicybindings',
  'admissionregistration.k8s.io/mutatingadmissionpolicies',
  'admissionregistration.k8s.io/mutatingadmissionpolicybindings',
  'autoscaling/horizontalpodautoscalers',
]

/** Kinds whose status is written without their labels and annotations: upstream's ResetObjectMetaForStatus. */
const withFixedMetadata = [
  'apiregistration.k8s.io/apiservices',
  'flowcontrol.apiserver.k8s.io/flowschemas',
  'flowcontrol.apiserver.k8s.io/prioritylevelconfigurations',
  'resource.k8s.io/devicetaintrules',
  'storagemigration.k8s.io/storageversionmigrations',
  'networking.k8s.io/servicecidrs',
  'resource.k8s.io/resourceclaims',
  'storage.k8s.io/volumeattachments',
  'admissionregistration.k8s.io/validatingadmissionpolicies',
]

/** What they are deleted with is the object, as it was. */
const ofStorage = ['csidrivers', 'csinodes', 'storageclasses', 'volumeattachments', 'volumeattributesclasses']

/** Beside services and events. */
const madeByUpdate = [
  '/endpoints',
  '/limitranges',
  'coordination.k8s.io/leases',
  'node.k8s.io/runtimeclasses',
  ...['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'].map(
    (name) => `rbac.authorization.k8s.io/${name}`,
  ),
]

/** Two who replace such an object at once would undo each other unseen. */
const replacedByVersion = [
  'coordination.k8s.io/leases',
  'node.k8s.io/runtimeclasses',
  'policy/poddisruptionbudgets',
  'resource.k8s.io/devicetaintrules',
  'storagemigration.k8s.io/storageversionmigrations',
  'apiextensions.k8s.io/customresourcedefinitions',
  'apiregistration.k8s.io/apiservices',
  ...['csidrivers', 'csistoragecapacities', 'csinodes', 'volumeattachments'].map((name) => `storage.k8s.io/${name}`),
  ...[
    'validatingwebhookconfigurations',
    'mutatingwebhookconfigurations',
    'validatingadmissionpolicies',
    'validatingadmissionpolicybindings',
    'mutatingadmissionpolicies',
    'mutatingadmissionpolicybindings',
  ].map((name) => `admissionregistration.k8s.io/${name}`),
]

/** What each kind needs beyond the generic rules, by `<group>/<resource>`. */
export function builtInStrategies(ranges: ServiceRanges): Map<string, Strategy> {
  const strategies = new Map<string, Strategy>(withGeneration.map((name) => [name, { hasGeneration: true }]))
  const add = (name: string, strategy: Strategy) => {
    strategies.set(name, { ...strategies.get(name), ...strategy })
  }
  add('/pods', podStrategy)
  add('/services', serviceStrategy(ranges))
  add('/namespaces', namespaceStrategy)
  add('/secrets', secretStrategy)
  add('/configmaps', configMapStrategy)
  add('/events', { ...eventStrategy, fields: eventFields.core })
  add('events.k8s.io/events', { ...eventStrategy, fields: eventFields.events })
  add('/nodes', nodeStrategy)
  add('/limitranges', { isNamedByUid: true })
  add('coordination.k8s.io/leases', leaseStrategy)
  add('/serviceaccounts', serviceAccountStrategy)
  add('discovery.k8s.io/endpointslices', endpointSliceStrategy)
  add('/persistentvolumeclaims', pvcStrategy)
  add('/persistentvolumes', volumeStrategy)
  for (const name of ofStorage) add(`storage.k8s.io/${name}`, { returnsDeleted: true })
  add('storage.k8s.io/csidrivers', csiDriverStrategy)
  add('/replicationcontrollers', {
    dependents: 'orphaned',
    fields: { 'status.replicas': atPath('status.replicas', '0') },
  })
  for (const name of ['deployments', 'replicasets', 'statefulsets']) {
    add(`apps/${name}`, dropping(disabledInWorkload))
  }
  add('/replicationcontrollers', dropping(disabledInWorkload))
  add('/podtemplates', dropping({ template: disabledInPod }))
  add('apps/daemonsets', daemonSetStrategy)
  add('batch/jobs', jobStrategy)
  add('resource.k8s.io/resourceclaims', resourceClaimStrategy)
  add('resource.k8s.io/resourceclaimtemplates', resourceClaimTemplateStrategy)
  add('resource.k8s.io/resourceslices', resourceSliceStrategy)
  add('resource.k8s.io/devicetaintrules', taintRuleStrategy)
  add('storagemigration.k8s.io/storageversionmigrations', storageMigrationStrategy)
  add('admissionregistration.k8s.io/validatingadmissionpolicies', admissionPolicyStrategy)
  add('apiregistration.k8s.io/apiservices', apiServiceStrategy)
  add('apiextensions.k8s.io/customresourcedefinitions', customResourceDefinitionStrategy)
  add('batch/cronjobs', dropping({ spec: { jobTemplate: disabledInJob } }))
  add('certificates.k8s.io/certificatesigningrequests', certificateRequestStrategy)
  add('certificates.k8s.io/clustertrustbundles', { fields: atPaths('spec.signerName') })
  add('certificates.k8s.io/podcertificaterequests', {
    fields: atPaths('spec.signerName', 'spec.podName', 'spec.nodeName'),
    ttlMs: hourMs / 2,
  })
  for (const name of madeByUpdate) add(name, { isMadeByUpdate: true })
  for (const name of replacedByVersion) add(name, { needsVersion: true })
  for (const name of withFixedMetadata) add(name, { keptByStatus: ['labels', 'annotations'] })
  add('apps/deployments', { keptByStatus: ['labels'] })
  return strategies
}
