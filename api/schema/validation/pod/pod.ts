/** Pods and pod templates. Upstream: pkg/apis/core/validation/validation.go. */
import type * as core from '../../generated/types/core-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain, inRange, qualifiedName } from '../rule/format.ts'
import { validateAnnotations, validateLabels } from '../rule/metadata.ts'
import { validatePodAnnotations, validateSameProfiles } from './annotations.ts'
import {
  type PodContext,
  validateContainers,
  validateEphemeralContainers,
  validateInitContainers,
} from './container.ts'
import { validateNetwork } from './network.ts'
import { validatePodResources, validateResources } from './resources.ts'
import { validateAffinity, validateTolerations, validateTopologySpread } from './scheduling.ts'
import { validatePodSecurity } from './security.ts'
import { validateVolumes } from './volume.ts'
import { validateHostProcesses, validatePodOs } from './windows.ts'

const maxInt32 = 2_147_483_647

export function validatePod({ metadata, spec = { containers: [] } }: core.Pod, errors: FieldErrors): void {
  if (metadata?.annotations) validatePodAnnotations(metadata.annotations, spec, 'metadata.annotations', errors)
  validatePodSpec(spec, 'spec', metadata?.name ?? '', errors)
  if (spec.serviceAccountName) return
  for (const [i, { projected }] of (spec.volumes ?? []).entries()) {
    for (const [j, source] of (projected?.sources ?? []).entries()) {
      if (!source.serviceAccountToken) continue
      const path = `spec.volumes[${i}].projected.sources[${j}].serviceAccountToken`
      errors.forbidden(path, 'must not be specified when serviceAccountName is not set')
    }
  }
}

/** What comes only later, by subresources that take rights of their own. Upstream: ValidatePodCreate. */
export function validateNewPod({ metadata, spec }: core.Pod, errors: FieldErrors): void {
  if (!spec) return
  if (spec.ephemeralContainers?.length) errors.forbidden('spec.ephemeralContainers', 'cannot be set on create')
  if (spec.nodeName && spec.schedulingGates?.length) {
    errors.forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared')
  }
  if (metadata?.annotations) validateSameProfiles(metadata.annotations, spec, 'spec', errors)
}

export function validatePodTemplate(template: core.PodTemplateSpec, path: string, errors: FieldErrors): void {
  const { metadata, spec = { containers: [] } } = template
  validateLabels(metadata?.labels, `${path}.labels`, errors)
  if (metadata?.annotations) {
    const at = `${path}.annotations`
    validateAnnotations(metadata.annotations, at, errors)
    validatePodAnnotations(metadata.annotations, spec, at, errors)
    validateSameProfiles(metadata.annotations, spec, `${path}.spec`, errors)
  }
  validatePodSpec(spec, `${path}.spec`, undefined, errors)
  if (spec.ephemeralContainers?.length) {
    errors.forbidden(`${path}.spec.ephemeralContainers`, 'ephemeral containers not allowed in pod template')
  }
}

const noClaims: ReadonlySet<string> = new Set()

/** `podName` is undefined in a template. */
function validatePodSpec(spec: core.PodSpec, path: string, podName: string | undefined, errors: FieldErrors): void {
  const isPod = podName !== undefined
  if (spec.terminationGracePeriodSeconds === undefined) errors.required(`${path}.terminationGracePeriodSeconds`)
  const pod: PodContext = {
    spec,
    isPod,
    volumes: validateVolumes(spec.volumes ?? [], `${path}.volumes`, podName, errors),
    claims: spec.resourceClaims ? validateClaims(spec.resourceClaims, `${path}.resourceClaims`, errors) : noClaims,
  }
  validateContainers(pod, `${path}.containers`, errors)
  validateInitContainers(pod, `${path}.initContainers`, errors)
  validateEphemeralContainers(pod, `${path}.ephemeralContainers`, errors)
  if (spec.resources) validatePodResources(spec, spec.resources, `${path}.resources`, pod.claims, errors)
  errors.oneOf(`${path}.restartPolicy`, spec.restartPolicy, ['Always', 'Never', 'OnFailure'])
  validateNetwork(spec, path, isPod, errors)
  validatePodSecurity(spec, `${path}.securityContext`, errors)
  if (spec.hostUsers === false) validateOwnUsers(spec, path, errors)
  validateNames(spec, path, errors)
  validatePlace(spec, path, errors)
  const deadline = spec.activeDeadlineSeconds
  if (deadline !== undefined) {
    errors.invalidAll(`${path}.activeDeadlineSeconds`, deadline, inRange(deadline, 1, maxInt32))
  }
  if (spec.overhead) validateResources({ limits: spec.overhead }, `${path}.overhead`, errors)
  validateHostProcesses(spec, path, errors)
  if (spec.os) validatePodOs(spec, spec.os, path, errors)
}

function validateClaims(claims: core.PodResourceClaim[], path: string, errors: FieldErrors): ReadonlySet<string> {
  const names = new Set<string>()
  for (const [i, claim] of claims.entries()) {
    const at = `${path}[${i}]`
    const { name, resourceClaimName: own, resourceClaimTemplateName: template } = claim
    if (!name) errors.required(`${at}.name`)
    else if (names.has(name)) errors.duplicate(`${at}.name`, name)
    else errors.invalidAll(`${at}.name`, name, dnsLabel(name))
    if (name) names.add(name)
    if (own !== undefined && template !== undefined) {
      const detail = 'at most one of `resourceClaimName` or `resourceClaimTemplateName` may be specified'
      errors.invalid(at, claim, detail)
    }
    if (own === undefined && template === undefined) {
      errors.invalid(at, claim, 'must specify one of: `resourceClaimName`, `resourceClaimTemplateName`')
    }
    if (own !== undefined) errors.invalidAll(`${at}.resourceClaimName`, own, dnsSubdomain(own))
    if (template !== undefined) {
      errors.invalidAll(`${at}.resourceClaimTemplateName`, template, dnsSubdomain(template))
    }
  }
  return names
}

const references = ['serviceAccountName', 'nodeName', 'priorityClassName'] as const

function validateNames(spec: core.PodSpec, path: string, errors: FieldErrors): void {
  for (const name of references) {
    if (spec[name]) errors.invalidAll(`${path}.${name}`, spec[name], dnsSubdomain(spec[name]))
  }
  const { runtimeClassName: runtime, preemptionPolicy: preemption, readinessGates: gates } = spec
  if (runtime !== undefined) errors.invalidAll(`${path}.runtimeClassName`, runtime, dnsSubdomain(runtime))
  if (preemption !== undefined) {
    errors.oneOf(`${path}.preemptionPolicy`, preemption, ['Never', 'PreemptLowerPriority'])
  }
  for (const [i, { conditionType }] of (gates ?? []).entries()) {
    errors.invalidAll(`${path}.readinessGates[${i}].conditionType`, conditionType, qualifiedName(conditionType))
  }
}

function validatePlace(spec: core.PodSpec, path: string, errors: FieldErrors): void {
  const { nodeSelector, affinity, tolerations, topologySpreadConstraints: spreading, schedulingGates: gates } = spec
  if (nodeSelector) validateLabels(nodeSelector, `${path}.nodeSelector`, errors)
  if (affinity) validateAffinity(affinity, `${path}.affinity`, errors)
  if (tolerations) validateTolerations(tolerations, `${path}.tolerations`, errors)
  if (spreading) validateTopologySpread(spreading, `${path}.topologySpreadConstraints`, errors)
  if (!gates) return
  const seen = new Set<string>()
  for (const [i, { name }] of gates.entries()) {
    const at = `${path}.schedulingGates[${i}]`
    errors.invalidAll(at, name, qualifiedName(name))
    if (seen.has(name)) errors.duplicate(at, name)
    seen.add(name)
  }
}

/** Users of its own are of no use to a pod that shares the node's processes. Upstream: validateHostUsers. */
function validateOwnUsers(spec: core.PodSpec, path: string, errors: FieldErrors): void {
  const why = 'when `hostUsers` is false'
  const shared = { hostNetwork: spec.hostNetwork, HostPID: spec.hostPID, HostIPC: spec.hostIPC }
  for (const [name, isShared] of Object.entries(shared)) if (isShared) errors.forbidden(`${path}.${name}`, why)
  for (const list of ['initContainers', 'containers', 'ephemeralContainers'] as const) {
    for (const [i, { volumeDevices }] of (spec[list] ?? []).entries()) {
      if (volumeDevices?.length) errors.forbidden(`${path}.${list}[${i}].volumeDevices`, why)
    }
  }
}
