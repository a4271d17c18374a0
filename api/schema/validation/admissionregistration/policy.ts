/** Rules that are written as expressions. Upstream: validateValidatingAdmissionPolicySpec, validateMutatingAdmissionPolicySpec. */

import { type AdmissionExpression, jsonPatchType, objectType, variableType } from '../../cel/admission.ts'
import { boolType, type CelType, dynType, nullType, stringType } from '../../cel/type.ts'
import type {
  AuditAnnotation,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicySpec,
  Mutation,
  ParamKind,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicySpec,
  Validation,
  Variable,
} from '../../generated/types/admissionregistration-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dns1035Label, dnsSubdomain, qualifiedName } from '../rule/format.ts'
import { validateMutatingOperations } from './binding.ts'
import { validateExpression } from './expression.ts'
import { validateMatchConditions, validateMatchResources } from './match.ts'
import { failurePolicies, reinvocationPolicies } from './webhook-configuration.ts'

const maxAnnotations = 20
const maxAnnotationExpressionBytes = 5 * 1024

export function validateValidatingPolicy(policy: ValidatingAdmissionPolicy, errors: FieldErrors): void {
  const { spec = {}, metadata } = policy
  const hasParams = spec.paramKind !== undefined
  const variables = validateCommon(spec, errors)
  const scope = { hasParams, variables: spec.variables?.length ? variables : undefined }
  const { validations = [], auditAnnotations = [] } = spec
  if (validations.length + auditAnnotations.length === 0) {
    const detail = 'validations or auditAnnotations must contain at least one item'
    errors.required('spec.validations', detail)
    errors.required('spec.auditAnnotations', detail)
    return
  }
  for (const [i, validation] of validations.entries()) {
    validateValidation(validation, scope, `spec.validations[${i}]`, errors)
  }
  if (auditAnnotations.length > maxAnnotations) {
    const detail = `must not have more than ${maxAnnotations} auditAnnotations`
    errors.invalid('spec.auditAnnotations', auditAnnotations, detail)
  }
  const keys = new Set<string>()
  for (const [i, annotation] of auditAnnotations.entries()) {
    const { key = '' } = annotation
    const path = `spec.auditAnnotations[${i}]`
    validateAnnotation(annotation, metadata?.name ?? '', path, errors)
    const expression = annotation.valueExpression?.trim() ?? ''
    if (expression !== '' && Buffer.byteLength(expression) <= maxAnnotationExpressionBytes) {
      const wanted = [stringType, nullType]
      validateExpression(expression, { ...scope, wanted }, `${path}.valueExpression`, errors)
    }
    if (keys.has(key)) errors.duplicate(`${path}.key`, key)
    keys.add(key)
  }
}

export function validateMutatingPolicy({ spec = {} }: MutatingAdmissionPolicy, errors: FieldErrors): void {
  const variables = validateCommon(spec, errors)
  const scope = { hasParams: spec.paramKind !== undefined, variables }
  validateMutatingOperations(spec.matchConstraints, 'spec.matchConstraints', errors)
  const { mutations = [] } = spec
  if (mutations.length === 0) errors.required('spec.mutations', 'mutations must contain at least one item')
  for (const [i, mutation] of mutations.entries()) validateMutation(mutation, scope, `spec.mutations[${i}]`, errors)
  errors.oneOf('spec.reinvocationPolicy', spec.reinvocationPolicy, reinvocationPolicies)
}

/** Returns the types of the variables. */
function validateCommon(
  spec: ValidatingAdmissionPolicySpec | MutatingAdmissionPolicySpec,
  errors: FieldErrors,
): Map<string, CelType> {
  const { failurePolicy, matchConstraints } = spec
  if (failurePolicy === undefined) errors.required('spec.failurePolicy')
  errors.supported('spec.failurePolicy', failurePolicy, failurePolicies)
  if (spec.paramKind) validateParamKind(spec.paramKind, 'spec.paramKind', errors)
  if (!matchConstraints) errors.required('spec.matchConstraints')
  else if (!matchConstraints.resourceRules?.length) errors.required('spec.matchConstraints.resourceRules')
  validateMatchResources(matchConstraints, 'spec.matchConstraints', errors)
  const hasParams = spec.paramKind !== undefined
  validateMatchConditions(spec.matchConditions, 'spec.matchConditions', errors, hasParams)
  const variables = new Map<string, CelType>()
  for (const [i, variable] of (spec.variables ?? []).entries()) {
    validateVariable(variable, { hasParams, variables }, `spec.variables[${i}]`, errors)
  }
  return variables
}

function validateParamKind({ apiVersion = '', kind = '' }: ParamKind, path: string, errors: FieldErrors): void {
  if (apiVersion === '') errors.required(`${path}.apiVersion`)
  else validateApiVersion(apiVersion, `${path}.apiVersion`, errors)
  if (kind === '') errors.required(`${path}.kind`)
  const wrong = kind === '' ? [] : dns1035Label(kind.toLowerCase())
  if (wrong.length > 0) {
    errors.invalid(`${path}.kind`, kind, `may have mixed case, but should otherwise match: ${wrong.join(',')}`)
  }
}

function validateApiVersion(apiVersion: string, path: string, errors: FieldErrors): void {
  const parts = apiVersion === '/' ? [''] : apiVersion.split('/')
  if (parts.length > 2) {
    errors.invalid(path, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)
    return
  }
  const version = parts.at(-1)!
  const group = parts.length === 2 ? parts[0]! : ''
  const wrongGroup = group === '' ? [] : dnsSubdomain(group)
  if (wrongGroup.length > 0) errors.invalid(path, group, wrongGroup.join(','))
  const wrongVersion = version === '' ? [] : dns1035Label(version)
  if (version === '') errors.invalid(path, apiVersion, 'version must be specified')
  if (wrongVersion.length > 0) errors.invalid(path, version, wrongVersion.join(','))
}

const reserved = new Set([
  'true',
  'false',
  'null',
  'in',
  'as',
  'break',
  'const',
  'continue',
  'else',
  'for',
  'function',
  'if',
  'import',
  'let',
  'loop',
  'package',
  'namespace',
  'return',
  'var',
  'void',
  'while',
])

/** Each may use those before it. */
function validateVariable(
  { name = '', expression = '' }: Variable,
  scope: { hasParams: boolean; variables: Map<string, CelType> },
  path: string,
  errors: FieldErrors,
): void {
  if (name.trim() === '') errors.required(`${path}.name`, 'name is not specified')
  else if (!/^[_a-zA-Z][_a-zA-Z0-9]*$/.test(name) || reserved.has(name)) {
    errors.invalid(`${path}.name`, name, 'must be a valid CEL identifier')
  }
  if (expression.trim() === '') {
    errors.required(`${path}.expression`, 'expression is not specified')
    return
  }
  const type = validateExpression(expression, scope, `${path}.expression`, errors)
  scope.variables.set(name, type ? variableType(type) : dynType)
}

function validateValidation(
  validation: Validation,
  scope: AdmissionExpression,
  path: string,
  errors: FieldErrors,
): void {
  const { expression = '', message = '', messageExpression = '', reason } = validation
  if (expression.trim() === '') errors.required(`${path}.expression`, 'expression is not specified')
  else validateExpression(expression, { ...scope, wanted: [boolType] }, `${path}.expression`, errors)
  const blank = 'must be non-empty if specified'
  if (messageExpression !== '' && messageExpression.trim() === '') {
    errors.invalid(`${path}.messageExpression`, messageExpression, blank)
  } else if (messageExpression !== '') {
    const ofMessage = { ...scope, hasAuthorizer: false, wanted: [stringType] }
    validateExpression(messageExpression, ofMessage, `${path}.messageExpression`, errors)
  }
  if (message !== '' && message.trim() === '') errors.invalid(`${path}.message`, message, blank)
  else if (/[\n\r]/.test(message.trim())) errors.invalid(`${path}.message`, message, 'must not contain line breaks')
  errors.supported(`${path}.reason`, reason, ['Forbidden', 'Invalid', 'RequestEntityTooLarge'])
}

function validateAnnotation(annotation: AuditAnnotation, policy: string, path: string, errors: FieldErrors): void {
  const { key = '', valueExpression = '' } = annotation
  if (policy === '') errors.invalid(`${path}.key`, key, 'requires metadata.name be non-empty')
  else errors.invalidAll(`${path}.key`, `${policy}/${key}`, qualifiedName(`${policy}/${key}`))
  const trimmed = valueExpression.trim()
  if (trimmed === '') errors.required(`${path}.valueExpression`, 'valueExpression is not specified')
  else if (Buffer.byteLength(trimmed) > maxAnnotationExpressionBytes) {
    errors.required(`${path}.valueExpression`, `must not exceed ${maxAnnotationExpressionBytes} bytes in length`)
  }
}

const patchFields = { ApplyConfiguration: 'applyConfiguration', JSONPatch: 'jsonPatch' } as const

function validateMutation(mutation: Mutation, scope: AdmissionExpression, path: string, errors: FieldErrors): void {
  const { patchType = '' } = mutation
  errors.oneOf(`${path}.patchType`, patchType, Object.keys(patchFields))
  if (patchType !== 'ApplyConfiguration' && patchType !== 'JSONPatch') return
  const field = patchFields[patchType]
  const other = field === 'jsonPatch' ? 'applyConfiguration' : 'jsonPatch'
  const patch = mutation[field]
  if (!patch) errors.required(`${path}.${field}`, `must be specified when patchType is ${patchType}`)
  else {
    const expression = patch.expression?.trim() ?? ''
    const wanted = [field === 'jsonPatch' ? jsonPatchType : objectType]
    if (expression === '') errors.required(`${path}.${field}.expression`)
    else validateExpression(expression, { ...scope, isPatch: true, wanted }, `${path}.${field}.expression`, errors)
  }
  if (mutation[other]) {
    errors.invalid(`${path}.${other}`, `{${other}}`, `must not be specified when patchType is ${patchType}`)
  }
}
