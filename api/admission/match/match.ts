import type { ApiObject } from '../../object/object.ts'
import { notFound } from '../../object/status.ts'
import type { ResourceDefinition } from '../../resource/definition.ts'
import type { Registry } from '../../resource/registry.ts'
import { type LabelSelector, matchesLabelSelector } from '../../resource/selection/selector.ts'
import { namespaces } from '../../schema/generated/resources.ts'
import type { RuleWithOperations } from '../../schema/generated/types/admissionregistration-v1.ts'
import type { GroupVersionKind } from '../../schema/schema.ts'
import { type Attributes, kindOf, labelsOf } from './attributes.ts'
import { matchesRule } from './rule.ts'

/** What webhooks and policies say alike of the requests they are for. */
export interface Constraints {
  rules?: RuleWithOperations[]
  namespaceSelector?: LabelSelector
  objectSelector?: LabelSelector
  /** `Exact` or `Equivalent`, which is the default. */
  matchPolicy?: string
}

/** In which version of its resource a request is meant. */
export interface Match {
  definition: ResourceDefinition
  kind: GroupVersionKind
}

interface Objects {
  /** Undefined for a deletion. */
  object: ApiObject | undefined
  oldObject: ApiObject | undefined
}

const exemptKinds = new Set([
  'validatingwebhookconfigurations',
  'mutatingwebhookconfigurations',
  'validatingadmissionpolicies',
  'validatingadmissionpolicybindings',
  'mutatingadmissionpolicies',
  'mutatingadmissionpolicybindings',
])

/**
 * Whoever is refused by a webhook or policy must be able to take it away. Upstream:
 * IsExemptAdmissionConfigurationResource.
 */
export function isExempt({ group, resource }: Pick<ResourceDefinition, 'group' | 'resource'>): boolean {
  return group === 'admissionregistration.k8s.io' && exemptKinds.has(resource)
}

/**
 * Undefined: it is not for this request. Upstream: ShouldCallHook of k8s.io/apiserver/pkg/admission/plugin/webhook, but
 * for its matchConditions. Throws NotFound when it depends on a namespace that is not there.
 */
export function matchOf(
  attributes: Attributes,
  { rules = [], namespaceSelector, objectSelector, matchPolicy }: Constraints,
  objects: Objects,
  registry: Registry,
): Match | undefined {
  const match = matchingRule(attributes, rules, matchPolicy !== 'Exact', registry)
  if (!match || !fitsObject(objectSelector, objects)) return undefined
  return fitsNamespace(namespaceSelector, attributes, objects) ? match : undefined
}

function matchingRule(
  attributes: Attributes,
  rules: readonly RuleWithOperations[],
  isForEquivalent: boolean,
  registry: Registry,
): Match | undefined {
  const { definition, kind, subresource } = attributes
  if (rules.some((rule) => matchesRule(rule, attributes, definition))) return { definition, kind }
  if (!isForEquivalent) return undefined
  const others = equivalents(definition, registry)
  // The first rule decides in which version, whichever of them is preferred otherwise.
  for (const rule of others.length > 0 ? rules : []) {
    const found = others.find((other) => matchesRule(rule, attributes, other))
    if (found) return { definition: found, kind: kindOf(found, subresource) }
  }
  return undefined
}

/** Other versions, and other groups, in which the same objects are served. */
function equivalents(definition: ResourceDefinition, { resources }: Registry): ResourceDefinition[] {
  const { resource, storage } = definition
  return resources.filter(
    (other): other is ResourceDefinition =>
      other.resource === resource && other !== definition && other.storage?.group === storage.group,
  )
}

function isEmpty({ matchLabels = {}, matchExpressions = [] }: LabelSelector): boolean {
  return matchExpressions.length === 0 && Object.keys(matchLabels).length === 0
}

function fitsObject(selector: LabelSelector | undefined, { object, oldObject }: Objects): boolean {
  if (!selector || isEmpty(selector)) return true
  return [object, oldObject].some((one) => one && matchesLabelSelector(selector, labelsOf(one)))
}

function fitsNamespace(
  selector: LabelSelector | undefined,
  { namespace, definition, subresource, operation, view }: Attributes,
  { object }: Objects,
): boolean {
  if (!selector || isEmpty(selector) || namespace === '') return true
  const isWritten = operation === 'CREATE' || operation === 'UPDATE'
  // What is stored is not as new as what is being written.
  if (definition.resource === 'namespaces' && subresource === '' && isWritten) {
    return matchesLabelSelector(selector, labelsOf(object))
  }
  const found = view.get(namespaces, '', namespace)
  if (!found) throw notFound(namespaces, namespace)
  return matchesLabelSelector(selector, labelsOf(found.object))
}
