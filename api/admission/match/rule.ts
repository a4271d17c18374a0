import type { RuleWithOperations } from '../../schema/generated/types/admissionregistration-v1.ts'
import type { Attributes } from './attributes.ts'

type Place = Pick<Attributes['definition'], 'group' | 'version' | 'resource'>

/** Upstream: Matcher of k8s.io/apiserver/pkg/admission/plugin/webhook/predicates/rules. */
export function matchesRule(
  { operations, apiGroups, apiVersions, resources, scope }: RuleWithOperations,
  { operation, namespace, subresource }: Pick<Attributes, 'operation' | 'namespace' | 'subresource'>,
  place: Place,
): boolean {
  return (
    fitsScope(scope, namespace, place) &&
    isAmong(operations, operation) &&
    isAmong(apiGroups, place.group) &&
    isAmong(apiVersions, place.version) &&
    (resources ?? []).some((text) => fitsResource(text, place.resource, subresource))
  )
}

function isAmong(items: readonly string[] | undefined, asked: string): boolean {
  return items?.some((item) => item === '*' || item === asked) ?? false
}

function fitsScope(scope: string | undefined, namespace: string, { group, resource }: Place): boolean {
  if (scope === undefined || scope === '*') return true
  const isOfCluster = namespace === '' || (group === '' && resource === 'namespaces')
  return isOfCluster === (scope === 'Cluster')
}

/** `pods`, `pods/exec`, `pods/*`, `*` and the like. */
function fitsResource(text: string, resource: string, subresource: string): boolean {
  const slash = text.indexOf('/')
  const [of, sub] = slash < 0 ? [text, ''] : [text.slice(0, slash), text.slice(slash + 1)]
  return (of === '*' || of === resource) && (sub === '*' || sub === subresource)
}
