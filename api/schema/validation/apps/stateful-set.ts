/** Upstream: ValidateStatefulSet of pkg/apis/apps/validation. */
import { isEqualJson } from '../../../object/json-value.ts'
import type * as apps from '../../generated/types/apps-v1.ts'
import type { PodTemplateSpec } from '../../generated/types/core-v1.ts'
import { validatePodTemplate } from '../pod/pod.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel } from '../rule/format.ts'
import { validatePvcSpec } from '../volume/pvc-spec.ts'
import {
  amountOf,
  forbidActiveDeadline,
  validateAtMost100Percent,
  validateControlled,
  validateIntOrPercent,
} from './controlled.ts'

export function validateStatefulSet({ spec }: apps.StatefulSet, errors: FieldErrors): void {
  if (!spec) {
    errors.required('spec.selector')
    return
  }
  const { podManagementPolicy: management = '', persistentVolumeClaimRetentionPolicy: retention } = spec
  if (!management) errors.required('spec.podManagementPolicy')
  else if (!['OrderedReady', 'Parallel'].includes(management)) {
    errors.invalid('spec.podManagementPolicy', management, `must be 'OrderedReady' or 'Parallel'`)
  }
  validateStrategy(spec.updateStrategy ?? {}, errors)
  for (const name of ['whenDeleted', 'whenScaled'] as const) {
    if (!retention) continue
    const path = `spec.persistentVolumeClaimRetentionPolicy.${name}`
    errors.supported(path, retention[name] ?? '', ['Delete', 'Retain'])
  }
  errors.nonNegative('spec.replicas', spec.replicas)
  errors.nonNegative('spec.minReadySeconds', spec.minReadySeconds)
  errors.nonNegative('spec.ordinals.start', spec.ordinals?.start)
  if (validateControlled(spec, 'statefulset', '', errors)) {
    validatePodTemplate(asMade(spec), 'spec.template', errors)
  }
  forbidActiveDeadline(spec.template ?? {}, 'StatefulSet', errors)
}

/** What never changes: an older build took in others. */
export function validateNewStatefulSet({ spec }: apps.StatefulSet, errors: FieldErrors): void {
  const name = spec?.serviceName
  if (name) errors.invalidAll('spec.serviceName', name, dnsLabel(name))
  for (const [i, claim] of (spec?.volumeClaimTemplates ?? []).entries()) {
    validatePvcSpec(claim.spec ?? {}, `spec.volumeClaimTemplates[${i}].spec`, errors)
  }
}

function validateStrategy(strategy: apps.StatefulSetUpdateStrategy, errors: FieldErrors): void {
  const { type, rollingUpdate } = strategy
  const path = 'spec.updateStrategy'
  const at = `${path}.rollingUpdate`
  if (!type) errors.required(path)
  else if (type === 'OnDelete') {
    if (rollingUpdate) errors.invalid(at, rollingUpdate, `only allowed for updateStrategy 'RollingUpdate'`)
  } else if (type !== 'RollingUpdate') errors.invalid(path, strategy, `must be 'RollingUpdate' or 'OnDelete'`)
  else if (rollingUpdate) {
    const { partition, maxUnavailable } = rollingUpdate
    errors.nonNegative(`${at}.partition`, partition)
    if (maxUnavailable === undefined) return
    validateIntOrPercent(maxUnavailable, `${at}.maxUnavailable`, errors)
    if (amountOf(maxUnavailable) === 0) errors.invalid(`${at}.maxUnavailable`, maxUnavailable, 'cannot be 0')
    validateAtMost100Percent(maxUnavailable, `${at}.maxUnavailable`, errors)
  }
}

/** The template as its pods will be: they are named one by one, and each claim template becomes a volume. */
function asMade({ template, volumeClaimTemplates }: apps.StatefulSetSpec): PodTemplateSpec {
  const { hostname, subdomain, ...spec } = template?.spec ?? { containers: [] }
  if (!hostname && !subdomain && !volumeClaimTemplates) return template ?? {}
  if (!volumeClaimTemplates) return { ...template, spec }
  const names = new Set(volumeClaimTemplates.map(({ metadata }) => metadata?.name ?? ''))
  const claims = [...names].map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
  const volumes = [...claims, ...(spec.volumes ?? []).filter(({ name }) => !names.has(name))]
  return { ...template, spec: { ...spec, volumes } }
}

const mutableStatefulSet = [
  'replicas',
  'ordinals',
  'template',
  'updateStrategy',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
  'minReadySeconds',
]

export function validateStatefulSetUpdate(
  object: apps.StatefulSet,
  current: apps.StatefulSet,
  errors: FieldErrors,
): void {
  const fixed = ({ volumeClaimTemplates, ...spec }: Partial<apps.StatefulSetSpec> = {}) => {
    // An older build stored them without their kind.
    const claims = volumeClaimTemplates?.map(({ apiVersion: _, kind: __, ...claim }) => claim)
    return [claims, Object.fromEntries(Object.entries(spec).filter(([key]) => !mutableStatefulSet.includes(key)))]
  }
  if (isEqualJson(fixed(object.spec), fixed(current.spec))) return
  errors.forbidden(
    'spec',
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', " +
      "'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
  )
}
