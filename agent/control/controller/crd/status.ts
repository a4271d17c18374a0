import type {
  CustomResourceDefinition,
  CustomResourceDefinitionCondition,
  CustomResourceDefinitionStatus,
} from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import { resourcesServed } from '../../../../api/schema/resource.ts'
import { validateObject } from '../../../../api/schema/validation/validation.ts'
import { putCondition } from '../../object/condition.ts'
import { acceptedNames } from './names.ts'

type Condition = Omit<CustomResourceDefinitionCondition, 'lastTransitionTime'>

export function isTrue({ status }: CustomResourceDefinition, type: string): boolean {
  return status?.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true
}

export function withCondition(
  status: CustomResourceDefinitionStatus,
  condition: Condition,
  nowMs: number,
): CustomResourceDefinitionStatus {
  return { ...status, conditions: putCondition(status.conditions, condition, nowMs) }
}

const noNames = { plural: '', kind: '' }

/**
 * A CRD's accepted names and conditions.
 * Source: pkg/controller/{status,establish,apiapproval} of k8s.io/apiextensions-apiserver.
 */
export function crdStatus(
  given: CustomResourceDefinition,
  all: readonly CustomResourceDefinition[],
  nowMs: number,
): CustomResourceDefinitionStatus {
  const before = { acceptedNames: noNames, ...given.status, storedVersions: storedVersionsOf(given) }
  const definition = { ...given, status: before }
  const fault = isTrue(definition, 'Established') ? undefined : faultOf(definition, mayBeWrong(given))
  if (fault !== undefined) {
    return withCondition(before, { type: 'Established', status: 'False', reason: 'Invalid', message: fault }, nowMs)
  }
  const { names, conflict } = acceptedNames(definition, all)
  let status: CustomResourceDefinitionStatus = { ...before, acceptedNames: names }
  const set = (condition: Condition) => {
    status = withCondition(status, condition, nowMs)
  }
  const noConflicts = { reason: 'NoConflicts', message: 'no conflicts found' }
  set({ type: 'NamesAccepted', status: conflict ? 'False' : 'True', ...(conflict ?? noConflicts) })
  if (!isTrue(definition, 'Established')) {
    const accepted = { reason: 'InitialNamesAccepted', message: 'the initial names have been accepted' }
    const refused = { reason: 'NotAccepted', message: 'not all names are accepted' }
    set({ type: 'Established', status: conflict ? 'False' : 'True', ...(conflict ? refused : accepted) })
  }
  const approval = approvalOf(definition)
  if (approval) set({ type: 'KubernetesAPIApprovalPolicyConformant', ...approval })
  return status
}

const maxFaultLength = 1000

/**
 * Why the CRD must not be served; older releases stored CRDs without validation. Objects of a CRD that duplicates a
 * built-in kind would overwrite the real objects and be deleted with the CRD.
 */
function faultOf(definition: CustomResourceDefinition, isUnchecked: boolean): string | undefined {
  const { group, names } = definition.spec
  if (resourcesServed().some((one) => one.group === group && one.resource === names.plural)) {
    return `${names.plural}.${group} are built in`
  }
  if (!isUnchecked) return undefined
  const kind = { group: 'apiextensions.k8s.io', version: 'v1', kind: 'CustomResourceDefinition' }
  const causes = validateObject({ ...definition }, kind, false)
  const text = causes.map(({ field, message }) => `${field}: ${message}`).join(', ')
  // Truncated because the error quotes the invalid value, which may be all versions with their schemas.
  return text === '' ? undefined : text.slice(0, maxFaultLength)
}

/**
 * Validation is expensive for large schemas. CRDs accepted by this release were validated at admission, and have stored
 * versions recorded.
 */
function mayBeWrong({ status }: CustomResourceDefinition): boolean {
  // An earlier release may have stored the reason UpgradeNeeded.
  const wasJudged = ({ reason = '' }: CustomResourceDefinitionCondition) =>
    ['Invalid', 'UpgradeNeeded'].includes(reason)
  return !status?.storedVersions?.length || status.conditions?.some(wasJudged) === true
}

/** Older releases do not record the stored versions. */
function storedVersionsOf({ spec, status }: CustomResourceDefinition): string[] {
  const stored = status?.storedVersions ?? []
  const names = spec.versions.filter(({ storage }) => storage).map(({ name }) => name)
  return [...new Set([...stored, ...names])]
}

const approvalKey = 'api-approved.kubernetes.io'

/** Kubernetes-owned groups need the API approval annotation. Source: GetAPIApprovalState of pkg/apihelpers. */
function approvalOf({ metadata, spec }: CustomResourceDefinition): Omit<Condition, 'type'> | undefined {
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(spec.group)) return undefined
  const text = metadata?.annotations?.[approvalKey]
  if (!text) {
    const message = `protected groups must have approval annotation ${JSON.stringify(approvalKey)}, see https://github.com/kubernetes/enhancements/pull/1111`
    return { status: 'False', reason: 'MissingAnnotation', message }
  }
  if (text.startsWith('unapproved')) {
    return { status: 'False', reason: 'UnapprovedAnnotation', message: `not approved: ${JSON.stringify(text)}` }
  }
  if (/^https?:\/\/[^/]+/.test(text)) {
    return { status: 'True', reason: 'ApprovedAnnotation', message: `approved in ${text}` }
  }
  const message = `protected groups must have approval annotation ${JSON.stringify(approvalKey)} with either a URL or a reason starting with "unapproved", see https://github.com/kubernetes/enhancements/pull/1111`
  return { status: 'False', reason: 'InvalidAnnotation', message }
}
