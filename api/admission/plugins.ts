import type { Logger } from '../../mesh/logger/logger.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'
import type { Registry } from '../resource/registry.ts'
import { chartAuthor } from './chart-author.ts'
import { defaultClass } from './default-class.ts'
import { defaultTolerations } from './default-tolerations.ts'
import { limitRange } from './limit-range.ts'
import { localPathSource } from './local-path-source.ts'
import { nodeRestriction } from './node-restriction/node-restriction.ts'
import { nodeTaint } from './node-taint.ts'
import { notEnforced } from './not-enforced.ts'
import { hostGrants } from './permissions/host-grants.ts'
import { permissions } from './permissions/permissions.ts'
import type { EscalationAuthorizer } from './permissions/rbac-escalation.ts'
import { podPriority } from './pod-priority.ts'
import { podResize } from './pod-resize.ts'
import { podSecurity } from './pod-security/pod-security.ts'
import { serverDevices } from './pod-security/server-devices.ts'
import { policies } from './policy/policies.ts'
import { portClaims } from './port-claims.ts'
import { pvcResize } from './pvc-resize.ts'
import { resourceQuota } from './quota/resource-quota.ts'
import { replicatedVolumeRules } from './replicated-volumes.ts'
import { runtimeClass } from './runtime-class.ts'
import { serviceAccountAdmission } from './service-account.ts'
import { storageProtection } from './storage-protection.ts'
import { tenantLimits } from './tenant/tenant-limits.ts'
import { topologyLabels } from './topology-labels.ts'
import { webhooks } from './webhook/webhooks.ts'

/**
 * What a server adds to the pipeline, in upstream's order (pkg/kubeapiserver/options/plugins.go).
 * `withAccounts` false: where no controller makes service accounts, pods do without.
 */
export function admissionPlugins(
  registry: Registry,
  authorizer: EscalationAuthorizer,
  withAccounts: boolean,
  log: Logger,
): AdmissionPlugin[] {
  return [
    nodeRestriction(authorizer),
    limitRange,
    ...(withAccounts ? [serviceAccountAdmission] : []),
    podSecurity(log),
    serverDevices,
    tenantLimits(authorizer),
    nodeTaint,
    podPriority,
    defaultTolerations,
    topologyLabels,
    runtimeClass,
    defaultClass,
    storageProtection,
    pvcResize,
    localPathSource,
    podResize,
    notEnforced,
    replicatedVolumeRules,
    permissions(authorizer),
    policies(registry, authorizer, log),
    webhooks(registry, authorizer, log),
    chartAuthor(authorizer),
    portClaims(authorizer),
    hostGrants(authorizer),
    resourceQuota(registry),
  ]
}
