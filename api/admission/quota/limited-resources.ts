import type { ApiObject } from '../../object/object.ts'
import type { ResourceRef } from '../../object/resource-ref.ts'
import type { ResourceQuota, ScopedResourceSelectorRequirement } from '../../schema/generated/types/core-v1.ts'
import type { Amounts } from '../../schema/quota/amounts.ts'
import type { Evaluator } from '../../schema/quota/evaluator.ts'
import { scopesOf } from '../../schema/quota/evaluators.ts'
import { fieldsOf, PluginConfiguration, textsOf } from '../configuration/plugin-configuration.ts'

/** What nobody uses without a quota that grants it. Source: k8s.io/apiserver/pkg/admission/plugin/resourcequota/apis. */
interface LimitedResource {
  apiGroup: string
  resource: string
  /** Parts of names of limits. */
  matchContains: string[]
  matchScopes: ScopedResourceSelectorRequirement[]
}

export const limitedResources = new PluginConfiguration<LimitedResource[]>('ResourceQuota', read, [])

function read(value: unknown): LimitedResource[] {
  const fields = fieldsOf(value, '', ['apiVersion', 'kind', 'limitedResources'])
  return listOf(fields.limitedResources, 'limitedResources').map((one, index) => {
    const path = `limitedResources[${index}]`
    const said = fieldsOf(one, path, ['apiGroup', 'resource', 'matchContains', 'matchScopes'])
    if (typeof said.resource !== 'string') throw new Error(`${path}.resource must be a name`)
    return {
      apiGroup: String(said.apiGroup ?? ''),
      resource: said.resource,
      matchContains: textsOf(said.matchContains, `${path}.matchContains`),
      matchScopes: listOf(said.matchScopes, `${path}.matchScopes`).map((scope, at) => {
        const { scopeName, operator, values } = fieldsOf(scope, `${path}.matchScopes[${at}]`, [
          ...(['scopeName', 'operator', 'values'] as const),
        ])
        return { scopeName: String(scopeName), operator: String(operator), values: textsOf(values, 'values') }
      }),
    }
  })
}

function listOf(value: unknown, path: string): unknown[] {
  if (value !== undefined && value !== null && !Array.isArray(value)) throw new Error(`${path} must be a list`)
  return (value ?? []) as unknown[]
}

/**
 * What no quota grants of what the object uses; '' when all is covered.
 *
 * @param covered the limits that the quotas have which count it
 */
export function uncovered(
  all: LimitedResource[],
  { group, resource }: Pick<ResourceRef, 'group' | 'resource'>,
  { evaluator, object, more }: { evaluator: Evaluator; object: ApiObject; more: Amounts },
  quotas: ResourceQuota[],
  covered: ReadonlySet<string>,
): string {
  const parts = all.flatMap((one) => (one.apiGroup === group && one.resource === resource ? one.matchContains : []))
  const used = [...more].filter(([, { nanos }]) => nanos > 0n).map(([limit]) => limit)
  const limits = used.filter((limit) => !covered.has(limit) && parts.some((part) => limit.includes(part)))
  if (limits.length > 0) return `insufficient quota to consume: ${limits.sort().join()}`
  const isIn = (scope: ScopedResourceSelectorRequirement) => evaluator.isInScope?.(scope, object) ?? false
  const granted = new Set(quotas.flatMap(({ spec }) => scopesOf(spec).filter(isIn)).map(({ scopeName }) => scopeName))
  const scopes = all
    .flatMap(({ matchScopes }) => matchScopes)
    .filter((scope) => isIn(scope) && !granted.has(scope.scopeName))
  if (used.length === 0 || scopes.length === 0) return ''
  const shown = scopes.map(({ scopeName, operator, values = [] }) => `{${scopeName} ${operator} [${values.join(' ')}]}`)
  return `insufficient quota to match these scopes: [${shown.join(' ')}]`
}
