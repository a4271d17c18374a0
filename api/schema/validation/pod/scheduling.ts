/** Where pods may run: tolerations, affinities, spreading. */
import type * as core from '../../generated/types/core-v1.ts'
import type { LabelSelector } from '../../generated/types/meta-v1.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dnsLabel, dnsSubdomain, labelValue, qualifiedName } from '../rule/format.ts'
import { validateRequirement, validateSelector } from '../rule/metadata.ts'

const effects = ['NoExecute', 'NoSchedule', 'PreferNoSchedule']

export function validateTolerations(tolerations: core.Toleration[], path: string, errors: FieldErrors): void {
  for (const [i, toleration] of tolerations.entries()) {
    const at = `${path}[${i}]`
    const { key, operator = '', effect = '', value = '', tolerationSeconds } = toleration
    if (key) errors.invalidAll(`${at}.key`, key, qualifiedName(key))
    else if (operator !== 'Exists') {
      const detail = 'operator must be Exists when `key` is empty, which means "match all values and all keys"'
      errors.invalid(`${at}.operator`, operator, detail)
    }
    if (tolerationSeconds !== undefined && effect !== 'NoExecute') {
      errors.invalid(`${at}.effect`, effect, "effect must be 'NoExecute' when `tolerationSeconds` is set")
    }
    validateToleratedValue(operator, value, at, errors)
    if (effect && !effects.includes(effect)) errors.notSupported(`${at}.effect`, effect, effects)
  }
}

const largestInt64 = 2n ** 63n - 1n

function validateToleratedValue(operator: string, value: string, at: string, errors: FieldErrors): void {
  const path = `${at}.operator`
  if (operator === '' || operator === 'Equal') {
    const wrong = labelValue(value)
    if (wrong.length > 0) errors.invalid(path, value, wrong.join(';'))
  } else if (operator === 'Exists') {
    if (value) errors.invalid(path, value, "value must be empty when `operator` is 'Exists'")
  } else if (operator === 'Gt' || operator === 'Lt') {
    // Upstream has them only where somebody turns them on.
    const number = /^(?:0|-?[1-9]\d{0,18})$/.test(value) ? BigInt(value) : undefined
    if (number === undefined || number > largestInt64 || number < -largestInt64 - 1n) {
      errors.invalid(`${at}.value`, value, 'must be a valid decimal integer in canonical form')
    }
  } else errors.notSupported(path, operator, ['Equal', 'Exists'])
}

export function validateAffinity(affinity: core.Affinity, path: string, errors: FieldErrors): void {
  const { nodeAffinity, podAffinity, podAntiAffinity } = affinity
  if (nodeAffinity) validateNodeAffinity(nodeAffinity, `${path}.nodeAffinity`, errors)
  if (podAffinity) validatePodAffinity(podAffinity, `${path}.podAffinity`, errors)
  if (podAntiAffinity) validatePodAffinity(podAntiAffinity, `${path}.podAntiAffinity`, errors)
}

const hard = 'requiredDuringSchedulingIgnoredDuringExecution'
const soft = 'preferredDuringSchedulingIgnoredDuringExecution'

function validateNodeAffinity(affinity: core.NodeAffinity, path: string, errors: FieldErrors): void {
  if (affinity[hard]) validateNodeSelector(affinity[hard], `${path}.${hard}`, errors)
  for (const [i, term] of (affinity[soft] ?? []).entries()) {
    validateWeight(term.weight, `${path}.${soft}[${i}].weight`, errors)
    validateNodeTerm(term.preference, `${path}.${soft}[${i}].preference`, errors, true)
  }
}

export function validateNodeSelector(selector: core.NodeSelector, path: string, errors: FieldErrors): void {
  const terms = selector.nodeSelectorTerms ?? []
  if (terms.length === 0) errors.required(`${path}.nodeSelectorTerms`, 'must have at least one node selector term')
  for (const [i, term] of terms.entries()) validateNodeTerm(term, `${path}.nodeSelectorTerms[${i}]`, errors)
}

const nodeOperators = ['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt']

/** A preference may name what no node can have: it is only a wish. */
function validateNodeTerm(term: core.NodeSelectorTerm, path: string, errors: FieldErrors, isWish = false): void {
  for (const [i, { key, operator, values = [] }] of (term.matchExpressions ?? []).entries()) {
    const at = `${path}.matchExpressions[${i}]`
    validateRequirement(at, operator, values, nodeOperators, errors)
    errors.invalidAll(`${at}.key`, key, qualifiedName(key))
    if (isWish) continue
    for (const [j, value] of values.entries()) errors.invalidAll(`${at}.values[${j}]`, value, labelValue(value))
  }
  for (const [i, { key, operator, values = [] }] of (term.matchFields ?? []).entries()) {
    const at = `${path}.matchFields[${i}]`
    if (operator !== 'In' && operator !== 'NotIn') {
      errors.invalid(`${at}.operator`, operator, 'not a valid selector operator')
    } else if (values.length !== 1) {
      const detail = "must be only one value when `operator` is 'In' or 'NotIn' for node field selector"
      errors.required(`${at}.values`, detail)
    }
    if (key !== 'metadata.name') errors.invalid(`${at}.key`, key, 'not a valid field selector key')
    else for (const [j, value] of values.entries()) errors.invalidAll(`${at}.values[${j}]`, value, dnsSubdomain(value))
  }
}

function validateWeight(weight: number, path: string, errors: FieldErrors): void {
  if (weight < 1 || weight > 100) errors.invalid(path, weight, 'must be in the range 1-100')
}

function validatePodAffinity(affinity: core.PodAffinity, path: string, errors: FieldErrors): void {
  for (const [i, term] of (affinity[hard] ?? []).entries()) validatePodTerm(term, `${path}.${hard}[${i}]`, errors)
  for (const [i, term] of (affinity[soft] ?? []).entries()) {
    validateWeight(term.weight, `${path}.${soft}[${i}].weight`, errors)
    validatePodTerm(term.podAffinityTerm, `${path}.${soft}[${i}].podAffinityTerm`, errors)
  }
}

function validatePodTerm(term: core.PodAffinityTerm, path: string, errors: FieldErrors): void {
  const { labelSelector, namespaceSelector, topologyKey, matchLabelKeys, mismatchLabelKeys } = term
  if (labelSelector) validateSelector(labelSelector, `${path}.labelSelector`, errors)
  if (namespaceSelector) validateSelector(namespaceSelector, `${path}.namespaceSelector`, errors)
  for (const name of term.namespaces ?? []) errors.invalidAll(`${path}.namespace`, name, dnsLabel(name))
  validateLabelKeys(labelSelector, matchLabelKeys, mismatchLabelKeys, path, errors)
  if (!topologyKey) errors.required(`${path}.topologyKey`, 'can not be empty')
  errors.invalidAll(`${path}.topologyKey`, topologyKey, qualifiedName(topologyKey))
}

/**
 * Keys whose values are the pod's own: the selector gets them when the pod is made, and may not have them before.
 * Upstream: ValidateMatchLabelKeysAndMismatchLabelKeys.
 */
function validateLabelKeys(
  selector: LabelSelector | undefined,
  matched: string[] = [],
  mismatched: string[] = [],
  path: string,
  errors: FieldErrors,
): void {
  for (const [name, keys] of Object.entries({ matchLabelKeys: matched, mismatchLabelKeys: mismatched })) {
    if (keys.length === 0) continue
    if (!selector) errors.forbidden(`${path}.${name}`, 'must not be specified when labelSelector is not set')
    else for (const [i, key] of keys.entries()) errors.invalidAll(`${path}.${name}[${i}]`, key, qualifiedName(key))
  }
  if (matched.length === 0) return
  const places = new Map(matched.map((key, i) => [key, i]))
  const seen = new Set(Object.keys(selector?.matchLabels ?? {}))
  for (const { key } of selector?.matchExpressions ?? []) {
    const place = places.get(key)
    if (place !== undefined && seen.has(key)) {
      errors.invalid(`${path}[${place}]`, key, 'exists in both matchLabelKeys and labelSelector')
    }
    seen.add(key)
  }
  const others = new Set(mismatched)
  for (const [i, key] of matched.entries()) {
    if (!others.has(key)) continue
    errors.invalid(`${path}.matchLabelKeys[${i}]`, key, 'exists in both matchLabelKeys and mismatchLabelKeys')
  }
}

const actions = ['DoNotSchedule', 'ScheduleAnyway']
const inclusions = ['Honor', 'Ignore']

export function validateTopologySpread(
  constraints: core.TopologySpreadConstraint[],
  path: string,
  errors: FieldErrors,
): void {
  const last = new Map(constraints.map((constraint, i) => [spreadOf(constraint), i]))
  for (const [i, constraint] of constraints.entries()) {
    const at = `${path}[${i}]`
    const { maxSkew, topologyKey, whenUnsatisfiable, minDomains, labelSelector, matchLabelKeys } = constraint
    if (maxSkew <= 0) errors.invalid(`${at}.maxSkew`, maxSkew, 'must be greater than zero')
    if (!topologyKey) errors.required(`${at}.topologyKey`, 'can not be empty')
    errors.supported(`${at}.whenUnsatisfiable`, whenUnsatisfiable, actions)
    const spread = spreadOf(constraint)
    if (last.get(spread)! > i) errors.duplicate(`${at}.{topologyKey, whenUnsatisfiable}`, spread)
    if (minDomains !== undefined) validateMinDomains(minDomains, whenUnsatisfiable, `${at}.minDomains`, errors)
    errors.supported(`${at}.nodeAffinityPolicy`, constraint.nodeAffinityPolicy, inclusions)
    errors.supported(`${at}.nodeTaintsPolicy`, constraint.nodeTaintsPolicy, inclusions)
    validateLabelKeys(labelSelector, matchLabelKeys, undefined, at, errors)
    if (labelSelector) validateSelector(labelSelector, `${at}.labelSelector`, errors)
  }
}

const spreadOf = ({ topologyKey, whenUnsatisfiable }: core.TopologySpreadConstraint) =>
  `{${topologyKey}, ${whenUnsatisfiable}}`

function validateMinDomains(count: number, action: string, path: string, errors: FieldErrors): void {
  if (count <= 0) errors.invalid(path, count, 'must be greater than zero')
  if (action !== 'DoNotSchedule') {
    errors.invalid(path, count, `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${action}`)
  }
}
